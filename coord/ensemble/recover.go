package ensemble

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/snapshot"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Backup writes the ensemble's database to the file at path. The backup contains all keys, including the models'
// configurations and the id generators.
func (s *Survey) Backup(ctx context.Context, path string) error {
	if s.Ensemble == nil {
		return errNoMajority
	}
	for _, address := range s.Asked {
		a := s.Answers[address]
		if a == nil || a.Member == nil || a.Member.Learner || !a.Member.Ensemble.Serves {
			continue
		}
		slot, err := parseSlot(address)
		if err != nil {
			return err
		}
		return downloadDatabase(ctx, s.certs, slot, path)
	}
	return errNoMajority
}

func downloadDatabase(ctx context.Context, certs *cert.Folder, slot Slot, path string) error {
	if _, err := snapshot.SaveWithVersion(ctx, zap.NewNop(), etcdClientConfig(certs, slot), path); err != nil {
		return fmt.Errorf("back up the coordination data: %w", err)
	}
	return nil
}

// AdvanceIDs makes all id generators skip ahead, so that new ids cannot collide with the ids in a model that was
// trained with ids from another ensemble.
func (s *Survey) AdvanceIDs(ctx context.Context) error {
	if s.Ensemble == nil {
		return errNoMajority
	}
	return s.writeThroughVoter(ctx, func(ctx context.Context, c *ensembleClient) error { return etcd.AdvanceIDs(ctx, c.Client, time.Now()) })
}

// Restore creates a new ensemble from the backup in file. It puts the first member in this machine's slot, and returns
// that slot's address. The process that hosts the slot, now or later, continues with the new data. The other slots then
// join the new ensemble, and all clients use it. If the old ensemble is running and stores configurations of models,
// Restore fails unless force is set.
func Restore(ctx context.Context, config Config, file string, force bool) (string, error) {
	if _, err := os.Stat(file); err != nil {
		return "", fmt.Errorf("restore: %w", err)
	}
	local, err := config.requireLocalSlots(ctx)
	if err != nil {
		return "", err
	}
	s := Look(ctx, config.TLS, config.Slots)
	if s.Ensemble != nil && !force {
		if used, err := s.hasStoredModelConfigs(ctx); err != nil || used {
			return "", errors.Join(err, errors.New("the cluster has configurations, which the backup would replace; to do that: --force"))
		}
	}
	slot := local[0].Slot
	f := folderOf(config.Dir, slot)
	if err := rebuildEnsemble(ctx, f, slot, rebuildSource{database: file}, sortedAddresses(config.Slots), s.knownEnsembleIDs(f), config.TLS != nil); err != nil {
		return "", err
	}
	return slot.String(), nil
}

// requireLocalSlots returns the addresses at which this machine can host etcd members, or an error if there is none.
func (c *Config) requireLocalSlots(ctx context.Context) ([]localSlot, error) {
	local, err := c.prepareLocalSlots(ctx)
	if err == nil && len(local) == 0 {
		err = fmt.Errorf("this machine has none of the slots %s; run this on one that has", String(c.Slots))
	}
	return local, err
}

// hasStoredModelConfigs reports whether the ensemble stores the configuration of any model.
func (s *Survey) hasStoredModelConfigs(ctx context.Context) (bool, error) {
	c, err := connectToMembers(s.certs, voterSlotsInTouchWithQuorum(s.Answers, s.Ensemble.ID)...)
	if err != nil {
		return false, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	resp, err := c.Get(ctx, coord.Configs+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return false, fmt.Errorf("look for configurations: %w", err)
	}
	return resp.Count > 0, nil
}

// knownEnsembleIDs returns the ids of all ensembles that s.Answers and the membership file in f mention.
func (s *Survey) knownEnsembleIDs(f memberFolder) (ids []ID) {
	records := []*Record{}
	if r, _ := readMembershipRecord(string(f)); r != nil {
		records = append(records, r)
	}
	for _, address := range s.Asked {
		if a := s.Answers[address]; a != nil && a.Record != nil {
			records = append(records, a.Record)
		}
		if a := s.Answers[address]; a != nil && a.Member != nil {
			ids = append(ids, a.Member.Ensemble.ID)
			ids = append(ids, a.Member.Ensemble.Ancestors...)
		}
	}
	for _, r := range records {
		ids = append(append(ids, r.Ensemble), r.Ancestors...)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id ID) bool { return id == 0 })
}

// Recover creates a new ensemble after most members were lost forever. It uses the data of one of this machine's slots,
// and returns that slot's address. All slots that do not answer must be listed in destroyed. Otherwise, one of them
// could still hold acknowledged writes that the local data lack.
func Recover(ctx context.Context, config Config, destroyed []Slot) (string, error) {
	local, err := config.requireLocalSlots(ctx)
	if err != nil {
		return "", err
	}
	s := Look(ctx, config.TLS, config.Slots)
	left, err := s.collectRemainingData(ctx, config.Dir, local)
	for end := time.Now().Add(time.Minute); errors.Is(err, errRunning) && ctx.Err() == nil && time.Now().Before(end); {
		time.Sleep(maxPause)
		s = Look(ctx, config.TLS, config.Slots)
		left, err = s.collectRemainingData(ctx, config.Dir, local)
	}
	if err != nil {
		return "", err
	}
	best, err := s.chooseDataToRecover(left, sortedAddresses(destroyed))
	if err != nil {
		return "", err
	}
	wanted := slices.DeleteFunc(slices.Clone(best.record.Wanted), func(w string) bool { return slices.Contains(sortedAddresses(destroyed), w) })

	// If the surviving member was only a learner, its address is not in the list of voters. Add it, because it gets the
	// new ensemble's first voter.
	if address := best.slot.String(); !slices.Contains(wanted, address) {
		wanted = parseAndSortAddresses(append(wanted, address))
	}
	f := folderOf(config.Dir, best.slot)
	if err := rebuildEnsemble(ctx, f, best.slot, rebuildSource{memberDir: f.dataDir(), member: best.record.Member}, wanted, s.knownEnsembleIDs(f), config.TLS != nil); err != nil {
		return "", err
	}
	return best.slot.String(), nil
}

// survivingMemberData is what a recovery knows about the etcd data that are left at one address.
type survivingMemberData struct {
	slot Slot

	// isLocal is set if the data are on this machine.
	isLocal bool

	// logEnd is the position of the last entry in the write-ahead log.
	logEnd logPosition
	record *Record

	// members lists the ensemble's members according to these data.
	members []Member
}

// collectRemainingData returns the etcd data that are left at each address. For the slots in local, it reads their
// folders in dir directly, because there may be no running process to ask.
func (s *Survey) collectRemainingData(ctx context.Context, dir string, local []localSlot) (map[string]survivingMemberData, error) {
	left := make(map[string]survivingMemberData)
	for address, a := range s.Answers {
		if !a.Data {
			continue
		}
		end, err := fetchLastLogPosition(ctx, s.certs, address)
		if err != nil {
			return nil, fmt.Errorf("slot %s: %w", address, err)
		}
		left[address] = survivingMemberData{logEnd: end, record: a.Record, members: a.members()}
	}
	for _, l := range local {
		f, a := folderOf(dir, l.Slot), s.Answers[l.String()]
		r := survivingMemberData{slot: l.Slot, isLocal: true, members: left[l.String()].members}
		var err error
		if r.record, err = readMembershipRecord(string(f)); err != nil {
			return nil, err
		}
		if !f.hasData() {
			continue
		}
		r.logEnd, err = readLastLogPosition(f.dataDir())
		if err == nil && (a == nil || a.Member == nil) {
			if err = checkDatabaseNotInUse(f.dataDir()); err == nil {
				r.members, err = readMembers(f.dataDir())
			}
		}
		if err != nil {
			return nil, fmt.Errorf("slot %s: %w", l, err)
		}
		left[l.String()] = r
	}
	return left, nil
}

// isEnsembleSuperseded reports whether there are data of an ensemble that has replaced the ensemble of r. bySlot has
// the remaining data at each address.
func (r survivingMemberData) isEnsembleSuperseded(bySlot map[string]survivingMemberData) bool {
	for _, other := range bySlot {
		if other.record != nil && other.record.Ensemble != r.record.Ensemble && slices.Contains(other.record.Ancestors, r.record.Ensemble) {
			return true
		}
	}
	return false
}

// mostVotersStillHaveData reports whether most voters of r's ensemble still have their data. bySlot has the remaining
// data at each address.
func (r survivingMemberData) mostVotersStillHaveData(bySlot map[string]survivingMemberData) bool {
	voters, have := 0, 0
	for _, m := range r.members {
		if m.Learner {
			continue
		}
		voters++
		for _, other := range bySlot {
			if other.record != nil && other.record.Member == m.ID {
				have++
			}
		}
	}
	return 2*have > voters
}

// chooseDataToRecover returns the data from which to recover the ensemble: the element of bySlot with the latest Raft
// log. It returns an error if the ensemble cannot or must not be recovered on this machine. destroyed lists the slots
// that the operator has declared lost.
func (s *Survey) chooseDataToRecover(bySlot map[string]survivingMemberData, destroyed []string) (best survivingMemberData, err error) {
	if s.Ensemble != nil {
		return best, errors.New("the ensemble has a majority; a lost slot heals by itself, or: jubatus cluster replace")
	}
	var silent []string
	for _, address := range s.Asked {
		if s.Answers[address] == nil && !bySlot[address].isLocal && !slices.Contains(destroyed, address) {
			silent = append(silent, address)
		}
	}

	// A machine that does not answer may hold acknowledged writes that all others lack. Recovering without it would
	// lose them.
	if len(silent) > 0 {
		return best, fmt.Errorf("no answer from %s; start a process there, or, if the disk is lost for good: --destroyed %s",
			joinAddresses(silent), shell.Quote(joinAddresses(slices.Concat(destroyed, silent))))
	}
	where := ""
	for _, address := range slices.Sorted(maps.Keys(bySlot)) {
		r := bySlot[address]
		if r.record == nil || r.isEnsembleSuperseded(bySlot) {
			continue
		}

		// The latest log has the most acknowledged writes. Among equal logs, prefer a local one, because a recovery can
		// only use data that are on this machine.
		isLater := where == "" || best.logEnd.isBefore(r.logEnd)
		winsTie := r.logEnd == best.logEnd && r.isLocal
		if isLater || winsTie {
			best, where = r, address
		}
	}
	if where == "" {
		return best, errors.New("no slot has any data left; restore a backup or a snapshot: jubatus cluster restore")
	}
	if best.mostVotersStillHaveData(bySlot) {
		return best, errors.New("most members still have their data, and continue by themselves once they reach each other")
	}
	if !best.isLocal {
		return best, fmt.Errorf("%s has the latest data; run this there", where)
	}
	return best, nil
}
