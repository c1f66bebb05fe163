package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file has the steps that save or replace a cluster's model, or the coordination service's data.

func (s *schedule) clear() { s.resetByCall(nil, "clear") }

// load loads a model that a standalone server has saved, which no journal of the cluster has.
func (s *schedule) load() {
	s.loads++
	seed := fmt.Sprint("seed", s.loads)
	alone := &machine{port: proxyPort + 200, folder: s.newFolder()}
	config := filepath.Join(alone.folder, "config.json")
	check(s.t, os.WriteFile(config, []byte(s.engine.configs[s.config]), 0o600))
	server := s.start(alone, coordtest.NewFake(), func(o *learner.Options) {
		o.Connect, o.State, o.DefaultState, o.ConfigPath, o.Log = nil, "", false, config, s.logger("", new(history))
	})
	check(s.t, s.engine.updates[0].do(s.at(alone.addr()), seed))
	s.must(alone.addr(), "save", seed)
	server.stop(nil)
	<-server.ended
	file := fmt.Sprintf("127.0.0.1_%d_%s_%s.jubatus", alone.port, s.engine.typ, seed)
	model := &saved{filepath.Join(alone.folder, file), contents{seed: {1, 1}}}
	if t, _ := service.Lookup(s.engine.typ); t.Divided { // with the method load, each server needs a file of its own
		s.loadFile(model)
		return
	}
	for _, m := range s.machines {
		check(s.t, os.Link(model.file, filepath.Join(m.folder, file)))
	}
	s.resetByCall(model.contents, "load", seed)
}

func (s *schedule) resetByCall(loaded contents, method string, args ...any) {
	addr := s.target()
	s.reset(fmt.Sprint(method, " ", args, " at ", addr), loaded, func() error {
		_, err := s.call(addr, method, args...)
		return err
	})
}

func (s *schedule) reset(what string, loaded contents, replace func() error) {
	other := s.target()
	s.note("%s", what)
	r := s.oracle.beginReset(loaded)
	s.spare = false
	s.calls.Go(func() {
		err := replace()
		s.note("%s: %s", what, outcome(err))
		s.oracle.endReset(r, err == nil)
		if err == nil {
			time.Sleep(time.Millisecond)
			s.probe(other)
		}
	})
}

// saved is a backup or a model file.
type saved struct {
	file string
	contents
}

// tool runs f as jubatus cluster does, with a session of its own.
func (s *schedule) tool(f func(context.Context, *backup.Servers) error) error {
	session := s.service.Open()
	defer func() {
		if !session.Session().Valid {
			s.expireLater(session)
		}
		session.Close()
	}()
	servers := backup.Connect(session, mix.NewClient(nil, s.client.dial))
	defer servers.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	return f(ctx, servers)
}

// backUp begins a backup.
func (s *schedule) backUp() {
	folder := s.newFolder()
	s.calls.Go(func() {
		if made, _, err := s.backUpTo(folder); err == nil {
			s.oracle.locked(func() { s.backup = made })
		}
	})
}

// backUpTo makes a backup in a folder. It must have all that was acknowledged before, unless it reports that a server
// is away or cut off.
func (s *schedule) backUpTo(folder string) (made *saved, report string, err error) {
	file := filepath.Join(folder, "backup.tar")
	s.note("back up")
	at := &interval{begin: time.Now(), addr: proxyAddr}
	var printed strings.Builder
	err = s.tool(func(ctx context.Context, servers *backup.Servers) error {
		return backup.Save(file, func(database string) error { return os.WriteFile(database, nil, 0o600) },
			func(to *backup.Writer) error { return servers.Save(ctx, to, nil, &printed) })
	})
	at.end = time.Now()

	report = printed.String()
	s.note("backup: %s: %q", outcome(err), report)
	if _, missing := os.Stat(file); (err == nil) != (missing == nil) {
		s.t.Errorf("the backup has returned %v, and its file %v", err, missing)
	}
	warns := strings.Contains(report, "is away") || strings.Contains(report, "is cut off")
	return &saved{file, s.oracle.expected(at, !warns)}, report, err
}

// nightly is the id under which schedules save again and again.
const nightly = "nightly"

// save saves all servers through the proxy. It waits for the result, so that the oracle knows the order of saves and loads.
func (s *schedule) save() {
	if s.loading { // a load that has failed may still read the files
		return
	}

	at := &interval{begin: time.Now(), addr: proxyAddr}
	_, err := s.call(proxyAddr, "save", nightly)
	at.end = time.Now()
	s.note("save: %s", outcome(err))

	s.nightly = nil
	var cutOff bool
	s.oracle.locked(func() { cutOff = s.oracle.cutOff(at) })
	if err == nil && !cutOff && !s.outage { // without the coordination service, no record has the files
		s.nightly = s.oracle.expected(at, false)
	}
}

// loadSaved loads the last save. If that has failed, it saves again, and changes the cluster meanwhile.
func (s *schedule) loadSaved() {
	if s.nightly == nil {
		s.save()
		s.advance()
	}
	if s.nightly != nil {
		s.loading = true
		s.resetByCall(s.nightly, "load", nightly)
	}
}

// loadBackup loads the last backup. If there is none, it makes one, and changes the cluster meanwhile.
func (s *schedule) loadBackup() {
	last := func() (b *saved) {
		s.oracle.locked(func() { b = s.backup })
		return b
	}
	if last() == nil {
		s.backUp()
		s.advance()
	}
	if b := last(); b != nil {
		s.loadFile(b)
	}
}

func (s *schedule) loadFile(model *saved) {
	s.reset("cluster load "+filepath.Base(model.file), model.contents, func() error { return s.loadNow(model.file) })
}

// loadNow does what jubatus cluster load does.
func (s *schedule) loadNow(file string) error {
	archive, err := backup.Open(file)
	if err != nil {
		s.t.Error(err)
		return err
	}
	defer archive.Close()
	return s.tool(func(ctx context.Context, servers *backup.Servers) error {
		cluster := backup.Cluster{Type: s.engine.typ, Name: name}
		if err := servers.Check(ctx, archive, cluster); err != nil {
			return err
		}
		for range 3 { // more ids than a standalone server has issued
			if _, err := s.admin.Set(ctx, coord.IDGeneratorPath(cluster.Type, name), nil); err != nil && !errors.Is(err, coord.ErrNoNode) {
				return err
			}
		}
		_, err := servers.Load(ctx, archive, cluster)
		return err
	})
}

// snapshotService prepares a restore of the coordination service's present data. It advances the ids,
// and either empties the manifest, as jubatus cluster restore does, or keeps it, as etcd's tools do.
func (s *schedule) snapshotService() {
	empty := s.random.IntN(2) == 0
	s.restore = s.service.Snapshot(func(path string, n *coord.Node) {
		switch {
		case coord.IsIDGenerator(path):
			n.Version += time.Since(s.began).Microseconds()
		case coord.IsLowWaterMark(path) && empty:
			n.Data = nil
		}
	})
}

// restoreService restores the coordination service while only members run.
func (s *schedule) restoreService() {
	s.heal()
	time.Sleep(time.Second)
	roster, registered := s.manifest(), s.registered()
	if s.restore == nil || s.pick(up) == nil || s.pick(func(m *machine) bool {
		return up(m) && (m.server.stopping || !roster.Has(registered[m.addr()]))
	}) != nil {
		return
	}
	s.note("restore the coordination service")
	for _, m := range s.machines {
		if up(m) {
			s.oracle.beginCut(m.server, m.addr())
			defer s.oracle.endCut(m.server)
		}
	}
	s.restore()
	s.nightly = nil // whose record is lost
	time.Sleep(noticing)
}

// registered returns the ids of the registered servers by their addresses.
func (s *schedule) registered() map[string]string {
	servers, err := s.store().Registered(s.t.Context())
	check(s.t, err)
	ids := map[string]string{}
	for _, server := range servers {
		ids[server.Identity.Addr()] = server.ID
	}
	return ids
}

// restoreStoppedCluster restores the coordination service while no server runs. The servers start in
// any order, and clients wait until all have had time to report what they know.
func (s *schedule) restoreStoppedCluster() {
	if s.restore == nil || s.filled { // then only the service may have the latest manifest
		return
	}
	s.stopCluster()
	s.note("restore the coordination service")
	s.restore()
	s.nightly = nil // whose record is lost
	for _, i := range s.random.Perm(len(s.machines)) {
		if m := s.machines[i]; hasState(m) {
			s.note("start %d", m.port)
			s.start(m, s.service)
			time.Sleep(time.Duration(s.random.Int64N(int64(time.Second))))
		}
	}
	time.Sleep(2 * time.Second)
}

func (s *schedule) stopCluster() {
	s.heal()
	s.killAll()
	s.calls.Wait()
	time.Sleep(coordtest.FakeTimeout + time.Second)
}

// reconfigure ends all servers, stores another configuration, and starts one server.
func (s *schedule) reconfigure() {
	s.stopCluster()
	before := s.config
	s.config = (before + 1 + s.random.IntN(2)) % 3
	s.note("configuration %d", s.config)
	s.configure(s.admin)
	s.nightly = nil
	s.restore = nil // which would bring back the earlier configuration
	if before == 2 || s.config == 2 {
		r := s.oracle.beginReset(nil)
		s.spare = false
		defer s.oracle.endReset(r, true)
	}
	s.startServer()
	time.Sleep(time.Second)
}
