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
	// Claim sets aside those of an earlier model with the name, which has another FamilyID. Reconciler.Erase then spares that model.
	Claim(typ, name, id string) error
}

// SavesEraser is a Saves that can delete those of a name, given one of its clusters.
type SavesEraser interface{ EraseSaves(typ, name string) error }

// Reconciler is the part of a machine that keeps wanted servers running.
type Reconciler struct {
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

	claimedFamilies map[string]string // the FamilyID for which the saves of a cluster were last claimed; only Run uses it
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

func (rec *Reconciler) cachedState() (*Record, []Machine) {
	if r := rec.record.Load(); r != nil {
		return r, *rec.machines.Load()
	}
	return nil, nil
}

// Has reports whether a cluster is a wanted model, as far as known. Any goroutine may call it.
func (rec *Reconciler) Has(typ, name string) bool {
	if rec == nil {
		return false
	}
	r := rec.record.Load()
	return r != nil && (r.Has(typ, name) || r.Has(typ, r.Cluster(typ, name)))
}

// Names returns those of the wanted models, as far as known. Any goroutine may call it.
func (rec *Reconciler) Names() Names {
	if rec == nil || rec.record.Load() == nil {
		return nil
	}
	return rec.record.Load().Pairs()
}

const (
	// reconcilePeriod is the time between two comparisons of what is wanted with what runs. They use cached
	// state, and make no request while both agree.
	reconcilePeriod = 500 * time.Millisecond
	// reconcileTimeout is how long the requests of one comparison may take.
	reconcileTimeout = 10 * time.Second
)

// Run registers the machine and directs its agent until ctx is done.
func (rec *Reconciler) Run(ctx context.Context, c coord.Coordinator, view *coord.View, agent Agent) {
	presence := coord.NewPresence(c, rec.Log)
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		presence.Close(ctx)
	}()
	entry, _ := json.Marshal(rec.Machine) // it has only a string and a time
	presence.Keep(machinesPath+"/"+rec.Machine.Name, entry)

	var loading sync.WaitGroup // beside the rounds, because it can take minutes
	defer loading.Wait()
	loading.Go(func() { rec.runConfigSweeps(ctx, c) })
	reread := make(chan struct{}, 1)
	loading.Go(func() { rec.runSources(ctx, c, view, reread) })
	probes := cmp.Or(rec.Probes, make(DiskProbes))
	loading.Go(func() { rec.watchDisk(ctx, presence, probes) })
	if rec.History != nil {
		loading.Go(func() { rec.History.Run(ctx, c, rec.cachedState) })
	}

	r := &reconcileLoop{
		Reconciler: rec, c: c, view: view, agent: agent, recordReread: reread,
		generations: map[string]generation{}, lateStarts: lateStarts{}, deletedModels: map[activity.Cluster]bool{},
	}
	r.planner = &planner{Reconciler: rec, c: c, view: view, rosters: &rosterCache{c: c, view: view}, suspects: suspects{}, forgottenAt: map[string]time.Time{}}
	models, machines := c.Watch(ctx, Path), c.Watch(ctx, machinesPath)
	reports := c.Watch(ctx, health.Path)
	tick := time.NewTicker(reconcilePeriod)
	defer tick.Stop()
	for logged := ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-models:
			r.cacheIsFresh = false
		case <-machines:
			r.cacheIsFresh = false
		case <-reports:
			r.cacheIsFresh = false
		case <-tick.C:
		}

		late := time.AfterFunc(slowRound, probes.Begin)
		err := r.reconcile(ctx)
		late.Stop()

		switch {
		case err == nil:
			logged = ""
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			rec.Log.Warn("cannot run the wanted servers yet: " + logged)
		}
	}
}

// reconcileLoop compares what is wanted with what runs.
type reconcileLoop struct {
	*Reconciler
	c            coord.Coordinator
	view         *coord.View
	agent        Agent
	planner      *planner
	recordReread chan<- struct{} // reports that the record has been read again

	drainedAt    time.Time             // when this machine was last known to have nothing left to hand over
	cacheIsFresh bool                  // whether the record and the machines have been read since they have changed
	generations  map[string]generation // by the name of a model
	readSession  string                // in which they were last read
	readVersion  int64                 // of the record's node then
	lateStarts   lateStarts

	deletedModels map[activity.Cluster]bool // models that no longer exist, but have had servers here since
}

func (r *reconcileLoop) reconcile(ctx context.Context) error {
	if !r.c.Session().Valid { // the others may only be absent for this machine
		r.cacheIsFresh = false
		r.planner.absentSince, r.planner.rosters.known = nil, nil
		clear(r.planner.forgottenAt)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	if !r.cacheIsFresh || r.readSession != r.c.Session().ID {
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
		r.cacheIsFresh = true
		r.planner.reports = reports
		r.machines.Store(&machines)
		r.record.Store(&record)
		wait.Wake(r.recordReread)
		r.claimSaves(record)
		r.planner.rosters.retainModels(record)
	}
	record, machines := r.cachedState()
	r.updateGateway(*record)
	r.planner.suspects.observe(machines, time.Now())
	return errors.Join(r.reconcileServers(ctx, *record), r.planner.plan(ctx, *record, machines, time.Now()))
}

// claimSaves makes sure that no model finds the saves of another one.
func (rec *Reconciler) claimSaves(record Record) {
	claimed := map[string]string{}
	for name, m := range record.Models {
		if m.Deleted {
			continue
		}

		// Servers of release 1.4.0 save the models of a second cluster elsewhere, so each claim may find more.
		done := rec.claimedFamilies[name] == m.FamilyID() && Side(name) == 0
		if done || rec.claimModelSaves(name, m) {
			claimed[name] = m.FamilyID()
		}
	}
	rec.claimedFamilies = claimed
}

// claimModelSaves reports whether Saves.Claim has succeeded. It only logs a failure, so that a model can be deleted from a full disk.
func (rec *Reconciler) claimModelSaves(name string, m Model) bool {
	if rec.Saves == nil {
		return true
	}
	err := rec.Saves.Claim(m.Type, name, m.FamilyID())
	if err != nil {
		rec.Log.Warn("the directory for the saves of " + name + ": " + err.Error())
	}
	return err == nil
}

// reconcileServers starts and stops this machine's servers.
func (r *reconcileLoop) reconcileServers(ctx context.Context, record Record) error {
	if r.Reachable != nil && !wait.Closed(r.Reachable) {
		return nil
	}
	own, err := r.agent.Servers(ctx)
	if err != nil {
		return err
	}
	for i := range own {
		if err := r.addClusterState(ctx, &own[i]); err != nil {
			return err
		}
	}
	stranded, err := r.findStrandedModels(ctx, record, own)
	for i, s := range own {
		own[i].Forgotten = r.isForgotten(s, record.Models[s.Name])
	}
	err = errors.Join(err, r.forgetDeleted(ctx, record, own))
	if len(own) == 0 {
		err = errors.Join(err, r.reportDrained(ctx, record))
	}
	for _, step := range planSteps(record, r.Machine.Name, own, stranded) {
		var failed error
		switch step.Verb {
		case Erase:
			failed = r.eraseModel(ctx, step, record)
		case Start:
			failed = r.startServers(ctx, step, record.Models[step.Name])
		case Revert:
			failed = r.revertConfig(ctx, record.Models[step.Name], own[slices.IndexFunc(own, func(s Server) bool { return s.ID == step.ID })])
		default:
			failed = r.agent.Do(ctx, step)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", step.Name, failed))
		}
	}
	return err
}

// startServers starts servers, unless those of other machines should become active first.
func (r *reconcileLoop) startServers(ctx context.Context, s Step, m Model) error {
	if unfinished := s.Count > m.Machines[r.Machine.Name]; unfinished && r.lacksOwner(s.Name, m) {
		return r.undoScaleDown(ctx, s, m)
	}

	active, err := r.view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
	if err != nil {
		return err
	}
	_, suspected := r.planner.suspects[r.Machine.Name]
	if r.lateStarts.shouldDelay(r.Machine.Name, suspected, m, len(active), time.Now()) {
		return nil
	}
	return r.agent.Do(ctx, s)
}

// lacksOwner reports whether an owner of a model's rows is away on another machine. No other one can leave then.
func (r *reconcileLoop) lacksOwner(name string, m Model) bool {
	known := r.planner.rosters.known[m.ID]
	disks := r.Disks(m.Type, name)
	elsewhere := func(id string) bool { return !slices.Contains(disks, id) }
	return known.manifest.Ring.Copies > 0 && slices.ContainsFunc(slices.Collect(maps.Keys(known.awaySince)), elsewhere)
}

// undoScaleDown places the servers of a step on this machine again, after one of them could not leave. Otherwise, it would
// be started and retired until the fault has ended. The planner then decides anew, and knows of the fault.
func (r *reconcileLoop) undoScaleDown(ctx context.Context, s Step, m Model) error {
	return Update(ctx, r.c, func(record *Record) error {
		if now := record.Models[s.Name]; now.equal(m) && now.Machines != nil {
			now.Machines[r.Machine.Name] = s.Count
		}
		return nil
	})
}

// eraseModel deletes a model's data on this machine, and records that.
func (r *reconcileLoop) eraseModel(ctx context.Context, s Step, record Record) error {
	m := record.Models[s.Name]
	r.claimModelSaves(s.Name, m) // a machine that was absent may still have the files of an earlier model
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

// addClusterState adds to a server what its agent does not know.
func (r *reconcileLoop) addClusterState(ctx context.Context, s *Server) error {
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
	since := r.generations[s.Name].changedAt
	s.Outdated = !since.IsZero() && s.Age > time.Since(since)
	return err
}

// isForgotten reports whether a server has withdrawn, and was no member of its model at the last count.
func (r *reconcileLoop) isForgotten(s Server, m Model) bool {
	known, counted := r.planner.rosters.known[m.ID]
	return counted && slices.ContainsFunc(r.planner.reports.Withdrawn(), func(report health.Report) bool {
		return report.Server.String() == s.ID && !known.manifest.Has(report.ID)
	})
}

// findStrandedModels returns the names of the models with a member that is away and has its disk on this machine.
func (r *reconcileLoop) findStrandedModels(ctx context.Context, record Record, own []Server) (names map[string]bool, err error) {
	names = map[string]bool{}
	for name, m := range record.Models {
		c, failed := r.planner.rosters.takeCensus(ctx, name, m, time.Now())
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
		}
		starting := func(s Server) bool { return s.Name == name && !s.Registered }
		if len(c.awayFor) == 0 || slices.ContainsFunc(own, starting) { // which may be the absent member
			continue
		}
		disks := r.Disks(m.Type, name)
		here := func(id string) bool { return slices.Contains(disks, id) }
		if slices.ContainsFunc(slices.Collect(maps.Keys(c.awayFor)), here) { // which may have been forgotten since
			away, failed := readStopped(ctx, manifest.Store{Coordinator: r.c, Type: m.Type, Name: name}, own)
			names[name] = slices.ContainsFunc(away, here)
			err = errors.Join(err, failed)
		}
	}
	return names, err
}

// revertConfig makes a model return to its earlier configuration, because a server has failed.
func (r *reconcileLoop) revertConfig(ctx context.Context, m Model, s Server) error {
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
