package wanted

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/health"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Agent runs the servers of a machine.
type Agent interface {
	// Servers returns them in the order of their start.
	Servers(ctx context.Context) ([]Server, error)
	// Do executes a step other than Erase and Revert, and does not wait for processes.
	Do(ctx context.Context, s Step) error
}

// Saves are the files that the servers of a machine write for the method save.
type Saves interface {
	// Dir returns the directory for those of a model, given its cluster. A challenger shares it.
	Dir(typ, name string) string
	// Claim sets aside those of an earlier model with the name, which has another FamilyID. Keeper.Erase then spares that model.
	Claim(typ, name, id string) error
}

// SavesEraser is a Saves that can delete those of a name, given one of its clusters.
type SavesEraser interface{ EraseSaves(typ, name string) error }

// Keeper is the part of a machine that keeps wanted servers running.
type Keeper struct {
	Machine      Machine
	Authority    string                          // as in Record
	Removed      func(machine string) bool       // reports whether a machine was removed from the cluster
	Erase        func(typ, name string) error    // deletes the state directories of a model's servers
	Disks        func(typ, name string) []string // returns the ids of the servers whose state directories are here
	ReplaceAfter time.Duration                   // how long a machine is absent before others take over; ten minutes if zero
	Log          *slog.Logger

	Files    Files    // the sources that this machine has
	Transfer Transfer // which loads and writes them
	Ensemble Ensemble
	History  History // may be nil
	Gateway  Gateway // may be nil

	// Reachable, unless it is nil, is closed when the other machines reach this one. The agent starts no wanted or
	// resumed server before.
	Reachable <-chan struct{}

	// Probes, unless it is nil, is shared with other parts of the machine.
	Probes DiskProbes

	// DataDir and Options are for the command lines of the servers.
	DataDir string
	Options []string

	Saves Saves // replaces DataDir, which only earlier releases use

	record   atomic.Pointer[Record]    // the last one that was read
	machines atomic.Pointer[[]Machine] // likewise; set first

	claimed map[string]string // the FamilyID for which the saves of a cluster were last claimed; only Run uses it
}

// History keeps the versions of models on a machine.
type History interface {
	// Run keeps those that are due, and copies those of other machines, until ctx is done. cached returns a nil
	// record until that has been read.
	Run(ctx context.Context, c coord.Coordinator, cached func() (*Record, []Machine))
	// Keep returns when a version has the present model of a name.
	Keep(ctx context.Context, c coord.Coordinator, name string, r versions.Request) (versions.Version, error)
	// Holds reports whether the machine has versions of a history.
	Holds(id string) bool
	// Erase deletes them.
	Erase(id string) error
}

func (k *Keeper) cached() (*Record, []Machine) {
	if r := k.record.Load(); r != nil {
		return r, *k.machines.Load()
	}
	return nil, nil
}

// Has reports whether a cluster is a wanted model, as far as known. Any goroutine may call it.
func (k *Keeper) Has(typ, name string) bool {
	if k == nil {
		return false
	}
	r := k.record.Load()
	return r != nil && (r.Has(typ, name) || r.Has(typ, r.Cluster(typ, name)))
}

// Names returns those of the wanted models, as far as known. Any goroutine may call it.
func (k *Keeper) Names() Names {
	if k == nil || k.record.Load() == nil {
		return nil
	}
	return k.record.Load().Pairs()
}

const (
	// period is the time between two comparisons of what is wanted with what runs. They use cached
	// state, and make no request while both agree.
	period = 500 * time.Millisecond
	// roundLimit is how long the requests of one comparison may take.
	roundLimit = 10 * time.Second
)

// Run registers the machine and directs its agent until ctx is done.
func (k *Keeper) Run(ctx context.Context, c coord.Coordinator, view *coord.View, agent Agent) {
	presence := coord.NewPresence(c, k.Log)
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		presence.Close(ctx)
	}()
	entry, _ := json.Marshal(k.Machine) // it has only a string and a time
	presence.Keep(machinesPath+"/"+k.Machine.Name, entry)

	var loading sync.WaitGroup // beside the rounds, because it can take minutes
	defer loading.Wait()
	loading.Go(func() { k.runSweeps(ctx, c) })
	reread := make(chan struct{}, 1)
	loading.Go(func() { k.runSources(ctx, c, view, reread) })
	probes := cmp.Or(k.Probes, make(DiskProbes))
	loading.Go(func() { k.watchDisk(ctx, presence, probes) })
	if k.History != nil {
		loading.Go(func() { k.History.Run(ctx, c, k.cached) })
	}

	r := &round{
		Keeper: k, c: c, view: view, agent: agent, reread: reread,
		ids: map[string]generation{}, starts: lateStarts{}, deleted: map[activity.Cluster]bool{},
	}
	r.planner = &planner{Keeper: k, c: c, view: view, rosters: &rosters{c: c, view: view}, suspects: suspects{}, forgot: map[string]time.Time{}}
	models, machines := c.Watch(ctx, Path), c.Watch(ctx, machinesPath)
	reports := c.Watch(ctx, health.Path)
	tick := time.NewTicker(period)
	defer tick.Stop()
	for logged := ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-models:
			r.current = false
		case <-machines:
			r.current = false
		case <-reports:
			r.current = false
		case <-tick.C:
		}

		late := time.AfterFunc(slowRound, probes.Begin)
		err := r.run(ctx)
		late.Stop()

		switch {
		case err == nil:
			logged = ""
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			k.Log.Warn("cannot run the wanted servers yet: " + logged)
		}
	}
}

// round compares what is wanted with what runs.
type round struct {
	*Keeper
	c       coord.Coordinator
	view    *coord.View
	agent   Agent
	planner *planner
	reread  chan<- struct{} // reports that the record has been read again

	drained time.Time             // when this machine was last known to have nothing left to hand over
	current bool                  // whether the record and the machines have been read since they have changed
	ids     map[string]generation // by the name of a model
	session string                // in which they were last read
	version int64                 // of the record's node then
	starts  lateStarts

	deleted map[activity.Cluster]bool // models that no longer exist, but have had servers here since
}

func (r *round) run(ctx context.Context) error {
	if !r.c.Session().Valid { // the others may only be absent for this machine
		r.current = false
		r.planner.absent, r.planner.rosters.known = nil, nil
		clear(r.planner.forgot)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, roundLimit)
	defer cancel()
	if !r.current || r.session != r.c.Session().ID {
		node, err := readNode(ctx, r.c)
		if err != nil {
			return err
		}
		record, err := Parse(node.Data)
		if err != nil {
			return err
		}
		machines, reports, err := readHealth(ctx, r.c)
		if err != nil {
			return err
		}
		if err := r.followGenerations(ctx, record, node.Version); err != nil {
			return err
		}
		r.current = true
		r.planner.reports = reports
		r.machines.Store(&machines)
		r.record.Store(&record)
		wait.Wake(r.reread)
		r.claimSaves(record)
		r.planner.rosters.retain(record)
	}
	record, machines := r.cached()
	r.directGateway(*record)
	r.planner.suspects.observe(machines, time.Now())
	return errors.Join(r.direct(ctx, *record), r.planner.plan(ctx, *record, machines, time.Now()))
}

// claimSaves makes sure that no model finds the saves of another one.
func (k *Keeper) claimSaves(record Record) {
	claimed := map[string]string{}
	for name, m := range record.Models {
		if m.Deleted {
			continue
		}

		// Servers of release 1.4.0 save the models of a second cluster elsewhere, so each claim may find more.
		done := k.claimed[name] == m.FamilyID() && Side(name) == 0
		if done || k.claim(name, m) {
			claimed[name] = m.FamilyID()
		}
	}
	k.claimed = claimed
}

// claim reports whether Saves.Claim has succeeded. It only logs a failure, so that a model can be deleted from a full disk.
func (k *Keeper) claim(name string, m Model) bool {
	if k.Saves == nil {
		return true
	}
	err := k.Saves.Claim(m.Type, name, m.FamilyID())
	if err != nil {
		k.Log.Warn("the directory for the saves of " + name + ": " + err.Error())
	}
	return err == nil
}

// direct starts and stops this machine's servers.
func (r *round) direct(ctx context.Context, record Record) error {
	if r.Reachable != nil && !wait.Closed(r.Reachable) {
		return nil
	}
	own, err := r.agent.Servers(ctx)
	if err != nil {
		return err
	}
	for i := range own {
		if err := r.describe(ctx, &own[i]); err != nil {
			return err
		}
	}
	stranded, err := r.stranded(ctx, record, own)
	for i, s := range own {
		own[i].Forgotten = r.forgotten(s, record.Models[s.Name])
	}
	err = errors.Join(err, r.forgetDeleted(ctx, record, own))
	if len(own) == 0 {
		err = errors.Join(err, r.reportDrained(ctx, record))
	}
	for _, step := range steps(record, r.Machine.Name, own, stranded) {
		var failed error
		switch step.Verb {
		case Erase:
			failed = r.erase(ctx, step, record)
		case Start:
			failed = r.start(ctx, step, record.Models[step.Name])
		case Revert:
			failed = r.revert(ctx, record.Models[step.Name], own[slices.IndexFunc(own, func(s Server) bool { return s.ID == step.ID })])
		default:
			failed = r.agent.Do(ctx, step)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", step.Name, failed))
		}
	}
	return err
}

// start starts servers, unless those of other machines should become active first.
func (r *round) start(ctx context.Context, s Step, m Model) error {
	if unfinished := s.Count > m.Machines[r.Machine.Name]; unfinished && r.lacksOwner(s.Name, m) {
		return r.takeBack(ctx, s, m)
	}

	active, err := r.view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
	if err != nil {
		return err
	}
	_, suspected := r.planner.suspects[r.Machine.Name]
	if r.starts.delays(r.Machine.Name, suspected, m, len(active), time.Now()) {
		return nil
	}
	return r.agent.Do(ctx, s)
}

// lacksOwner reports whether an owner of a model's rows is away on another machine. No other one can leave then.
func (r *round) lacksOwner(name string, m Model) bool {
	known := r.planner.rosters.known[m.ID]
	disks := r.Disks(m.Type, name)
	elsewhere := func(id string) bool { return !slices.Contains(disks, id) }
	return known.manifest.Ring.Copies > 0 && slices.ContainsFunc(slices.Collect(maps.Keys(known.away)), elsewhere)
}

// takeBack places the servers of a step on this machine again, after one of them could not leave. Otherwise, it would
// be started and retired until the fault has ended. The planner then decides anew, and knows of the fault.
func (r *round) takeBack(ctx context.Context, s Step, m Model) error {
	return Update(ctx, r.c, func(record *Record) error {
		if now := record.Models[s.Name]; now.equal(m) && now.Machines != nil {
			now.Machines[r.Machine.Name] = s.Count
		}
		return nil
	})
}

// erase deletes a model's data on this machine, and records that.
func (r *round) erase(ctx context.Context, s Step, record Record) error {
	m := record.Models[s.Name]
	r.claim(s.Name, m) // a machine that was absent may still have the files of an earlier model
	if history := m.Versions.ID; history != "" && r.History != nil {
		if err := r.History.Erase(history); err != nil {
			return err
		}
	}
	if err := r.Erase(s.Type, s.Name); err != nil {
		return err
	}
	other, exists := record.Models[Rival(s.Name)]
	if saves, ok := r.Saves.(SavesEraser); ok && (!exists || other.Deleted) {
		if err := saves.EraseSaves(s.Type, s.Name); err != nil {
			return err
		}
	}
	return Update(ctx, r.c, func(record *Record) error {
		if m := record.Models[s.Name]; m.Deleted {
			delete(m.Machines, r.Machine.Name)
		}
		return nil
	})
}

// describe adds to a server what its agent does not know.
func (r *round) describe(ctx context.Context, s *Server) error {
	self := func(id coord.Identity) bool { return id.String() == s.ID }
	registered, err := r.view.Nodes(ctx, coord.NodesPath(s.Type, s.Name))
	if err != nil {
		return err
	}
	actives, err := r.view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
	s.Registered, s.Active = slices.ContainsFunc(registered, self), slices.ContainsFunc(actives, self)
	s.Others = len(actives)
	if s.Active {
		s.Others--
	}
	since := r.ids[s.Name].since
	s.Outdated = !since.IsZero() && s.Age > time.Since(since)
	return err
}

// forgotten reports whether a server has withdrawn, and was no member of its model at the last count.
func (r *round) forgotten(s Server, m Model) bool {
	known, counted := r.planner.rosters.known[m.ID]
	return counted && slices.ContainsFunc(r.planner.reports.Withdrawn(), func(report health.Report) bool {
		return report.Server.String() == s.ID && !known.manifest.Has(report.ID)
	})
}

// stranded returns the names of the models with a member that is away and has its disk on this machine.
func (r *round) stranded(ctx context.Context, record Record, own []Server) (names map[string]bool, err error) {
	names = map[string]bool{}
	for name, m := range record.Models {
		c, failed := r.planner.rosters.count(ctx, name, m, time.Now())
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
		}
		starting := func(s Server) bool { return s.Name == name && !s.Registered }
		if len(c.away) == 0 || slices.ContainsFunc(own, starting) { // which may be the absent member
			continue
		}
		disks := r.Disks(m.Type, name)
		here := func(id string) bool { return slices.Contains(disks, id) }
		if slices.ContainsFunc(slices.Collect(maps.Keys(c.away)), here) { // which may have been forgotten since
			away, failed := readStopped(ctx, manifest.Store{Coordinator: r.c, Type: m.Type, Name: name}, own)
			names[name] = slices.ContainsFunc(away, here)
			err = errors.Join(err, failed)
		}
	}
	return names, err
}

// revert makes a model return to its earlier configuration, because a server has failed.
func (r *round) revert(ctx context.Context, m Model, s Server) error {
	r.Log.Warn(fmt.Sprintf("the model %s returns to its earlier configuration, because the server %s does not start", s.Name, s.ID))
	return Update(ctx, r.c, func(record *Record) error {
		if record.Models[s.Name].equal(m) {
			next := m
			next.NextConfig, next.Fallback = m.Fallback.Config, nil
			next.Rejected = fmt.Sprintf("the server %s does not start: %s", s.ID, s.Reason)
			record.Models[s.Name] = next
		}
		return nil
	})
}
