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
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Agent runs the servers of a machine.
type Agent interface {
	// Servers returns the machine's servers in the order in which they were started.
	Servers(ctx context.Context) ([]Server, error)
	// Do starts or stops servers as s says. The verb of s is neither Erase nor Revert. Do does not wait for processes
	// to start or exit.
	Do(ctx context.Context, s Step) error
}

// Saves manages the files that a machine's servers write when a client calls save.
type Saves interface {
	// Dir returns the directory for the saves of the cluster name. A challenger shares it with its current model.
	Dir(typ, name string) string
	// Claim assigns the directory that Dir returns to the model whose FamilyID is id. It moves away the saved files of
	// an earlier model with the same name, so that Reconciler.Erase does not delete them.
	Claim(typ, name, id string) error
	// EraseSaves deletes the saves of a model. name is either of the model's clusters.
	EraseSaves(typ, name string) error
}

// Reconciler makes the servers on one machine match the desired state in the stored Record. Set its fields, and then
// call Run.
type Reconciler struct {
	// Machine is the entry with which this machine registers in the coordination service.
	Machine Machine

	// Authority names this cluster's certificate authority. A Record with another one was restored from another
	// cluster.
	Authority string

	// Removed reports whether machine was removed from the cluster.
	Removed func(machine string) bool

	// Erase deletes the state directories of a model's servers on this machine.
	Erase func(typ, name string) error

	// Disks returns the ids of the model's servers whose state directories are on this machine.
	Disks func(typ, name string) []string

	// ReplaceAfter is how long a machine may be absent before others take over its servers. Zero means ten minutes.
	ReplaceAfter time.Duration
	Log          *slog.Logger

	// Files stores the model files and backups that this machine has received, until they are loaded.
	Files Files

	// Transfer loads model files and backups into servers, and exports servers' models to files.
	Transfer Transfer

	// Ensemble removes departing machines from the coordination service.
	Ensemble Ensemble

	// History archives the versions of models. It may be nil.
	History History

	// Gateway is this machine's gateway for clients. It may be nil.
	Gateway Gateway

	// Reachable is closed once the other machines can connect to this one. No server is started before that. If it is
	// nil, the machine counts as reachable.
	Reachable <-chan struct{}

	// Probes lets other parts of the machine request a probe of the disk. It may be nil.
	Probes DiskProbes

	// DataDir is the directory for the servers' saved models, and Options are further arguments for their command
	// lines.
	DataDir string
	Options []string

	// Saves manages the directories for saves. If it is set, it takes the place of DataDir.
	Saves Saves

	// record and machines are the state that was last read. machines is stored first, so it is not nil once record is
	// set.
	record   atomic.Pointer[Record]
	machines atomic.Pointer[[]Machine]

	// claimedFamilies maps a cluster's name to the Model.FamilyID of the model that owns its directory of saved files,
	// so that Saves.Claim need not be called again. Only Run uses it.
	claimedFamilies map[string]string
}

// History archives the versions of models on one machine.
type History interface {
	// Run archives versions when they are due, and copies those of other machines, until ctx is done. The function
	// cached returns the latest record, which is nil until it has been read, and the connected machines.
	Run(ctx context.Context, c coord.Coordinator, cached func() (*Record, []Machine))
	// Keep archives the present state of the model name as a version, and returns that version.
	Keep(ctx context.Context, c coord.Coordinator, name string, r versions.Request) (activity.Version, error)
	// Import adds the file of s, which is on this machine, as a version to the history with the given id.
	Import(ctx context.Context, c coord.Coordinator, id string, s Source) (activity.Version, error)
	// Holds reports whether this machine has any archived version from the history with the given id.
	Holds(id string) bool
	// Erase deletes this machine's archived versions from the history with the given id.
	Erase(id string) error
}

func (rec *Reconciler) cachedState() (*Record, []Machine) {
	if r := rec.record.Load(); r != nil {
		return r, *rec.machines.Load()
	}
	return nil, nil
}

// Has reports whether the cluster typ/name is a model in the Record that was last read, which means that "jubatus
// model" manages it. Any goroutine may call it.
func (rec *Reconciler) Has(typ, name string) bool {
	if rec == nil {
		return false
	}
	r := rec.record.Load()
	return r != nil && (r.Has(typ, name) || r.Has(typ, r.Cluster(typ, name)))
}

// Names returns the mapping between clusters and the names that users know, from the record that was last read. Any
// goroutine may call it.
func (rec *Reconciler) Names() Names {
	if rec == nil || rec.record.Load() == nil {
		return nil
	}
	return rec.record.Load().Pairs()
}

const (
	// reconcilePeriod is the time between two comparisons of the desired state with the running servers. A comparison
	// uses cached state, and makes no request while both agree.
	reconcilePeriod = 500 * time.Millisecond
	// reconcileTimeout limits the total time of the requests of one comparison.
	reconcileTimeout = 10 * time.Second
)

// Run registers the machine, and makes agent start and stop servers to match the desired state, until ctx is done.
func (rec *Reconciler) Run(ctx context.Context, c coord.Coordinator, view *coord.View, agent Agent) {
	presence := coord.NewPresence(c, rec.Log)
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		presence.Close(ctx)
	}()
	entry, _ := json.Marshal(rec.Machine) // strings, numbers and a time always encode
	presence.Keep(machinesPath+"/"+rec.Machine.Name, entry)

	// These tasks run in goroutines of their own, because a load can take minutes and must not delay reconciling.
	var loading sync.WaitGroup
	defer loading.Wait()
	loading.Go(func() { rec.runConfigGarbageCollection(ctx, c) })
	reread := make(chan struct{}, 1)
	loading.Go(func() { rec.runFileLoads(ctx, c, view, reread) })
	probes := cmp.Or(rec.Probes, make(DiskProbes))
	loading.Go(func() { rec.serveDiskProbeRequests(ctx, presence, probes) })
	if rec.History != nil {
		loading.Go(func() { rec.History.Run(ctx, c, rec.cachedState) })
	}

	r := &reconcileLoop{
		Reconciler: rec, c: c, view: view, agent: agent, recordReread: reread,
		generations: map[string]modelGeneration{}, delayedStarts: startDelayedSinceByModel{}, deletedModels: map[activity.Cluster]bool{},
	}
	r.planner = &planner{Reconciler: rec, c: c, view: view, rosters: &rosterCache{c: c, view: view}, recentlyDegraded: recentlyDegraded{}, evictionBeganAt: map[string]time.Time{}}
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

		// A round of reconciling that takes long may be waiting for a hung disk. Probe the disk then, so that the other
		// machines learn of it.
		late := time.AfterFunc(slowRoundThreshold, probes.Begin)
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

// reconcileLoop is the state that Reconciler.Run carries from one round of reconciling to the next.
type reconcileLoop struct {
	*Reconciler
	c       coord.Coordinator
	view    *coord.View
	agent   Agent
	planner *planner

	// recordReread wakes runFileLoads, which loads model files, after the Record has been read again.
	recordReread chan<- struct{}

	// drainedAt is when this machine was last known to be drained: leaving the cluster, with no servers or data left to
	// move.
	drainedAt time.Time

	// cacheIsFresh is cleared when the stored Record, the list of machines or the health reports change, and set when
	// they have been read again.
	cacheIsFresh bool

	// generations maps a cluster's name to the identity and configuration of its model, by which outdated servers are
	// found.
	generations map[string]modelGeneration

	// lastReadSession and lastRecordVersion are the coordination session and the version of the record's node at the
	// last read.
	lastReadSession   string
	lastRecordVersion int64

	// delayedStarts tracks the models that this machine lets other machines start first.
	delayedStarts startDelayedSinceByModel

	// deletedModels is the set of the deleted models whose servers this machine has still run after the deletion. These
	// servers may have recreated coordination nodes.
	deletedModels map[activity.Cluster]bool
}

// reconcile runs one round: it refreshes the cached state if necessary, starts and stops this machine's servers, and
// lets the planner change the record.
func (r *reconcileLoop) reconcile(ctx context.Context) error {
	// Without a session, other machines and servers may only seem absent. Forget how long they have been absent, or
	// they would be replaced as soon as this machine reconnects.
	if !r.c.Session().Valid {
		r.cacheIsFresh = false
		r.planner.absentSince, r.planner.rosters.byModelID = nil, nil
		clear(r.planner.evictionBeganAt)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	if !r.cacheIsFresh || r.lastReadSession != r.c.Session().ID {
		node, err := readRecordNode(ctx, r.c)
		if err != nil {
			return err
		}
		record, err := Parse(node.Data)
		if err != nil {
			return err
		}
		machines, reports, err := readMachinesAndReports(ctx, r.c)
		if err != nil {
			return err
		}
		if err := r.updateGenerations(ctx, record, node.Version); err != nil {
			return err
		}
		r.cacheIsFresh = true
		r.planner.reports = reports
		r.machines.Store(&machines)
		r.record.Store(&record)
		wait.Wake(r.recordReread)
		r.assignSaveDirs(record)
		r.planner.rosters.dropDeletedModels(record)
	}
	record, machines := r.cachedState()
	// The agent has checked this at its start, but a machine with an earlier release may have connected since.
	if err := CheckReleases(machines, r.Machine.Name); err != nil {
		return err
	}
	r.drainOrResumeGateway(*record)
	r.planner.recentlyDegraded.observe(machines, time.Now())
	return errors.Join(r.reconcileServers(ctx, *record), r.planner.plan(ctx, *record, machines, time.Now()))
}

// assignSaveDirs assigns each directory of saved model files to the model that now has its name, so that no model loads
// the files of an earlier one with the same name.
func (rec *Reconciler) assignSaveDirs(record Record) {
	claimed := map[string]string{}
	for name, m := range record.Models {
		if m.Deleted {
			continue
		}

		done := rec.claimedFamilies[name] == m.FamilyID()
		if done || rec.assignSaveDir(name, m) {
			claimed[name] = m.FamilyID()
		}
	}
	rec.claimedFamilies = claimed
}

// assignSaveDir assigns the directory for the saves of the cluster name to m, and reports whether that succeeded. It
// only logs a failure, so that a model can still be deleted when the disk is full.
func (rec *Reconciler) assignSaveDir(name string, m Model) bool {
	if rec.Saves == nil {
		return true
	}
	err := rec.Saves.Claim(m.Type, name, m.FamilyID())
	if err != nil {
		rec.Log.Warn("the directory for the saves of " + name + ": " + err.Error())
	}
	return err == nil
}

// reconcileServers starts and stops this machine's servers so that they match record.
func (r *reconcileLoop) reconcileServers(ctx context.Context, record Record) error {
	if r.Reachable != nil && !wait.Closed(r.Reachable) {
		return nil
	}
	localServers, err := r.agent.Servers(ctx)
	if err != nil {
		return err
	}
	for i := range localServers {
		if err := r.fillInRegistrationState(ctx, &localServers[i]); err != nil {
			return err
		}
	}
	unfinishedHandovers, err := r.findModelsWithUnfinishedHandover(ctx, record, localServers)
	for i, s := range localServers {
		localServers[i].Forgotten = r.isWithdrawnAndNotInManifest(s, record.Models[s.Name])
	}
	err = errors.Join(err, r.cleanUpDeletedModels(ctx, record, localServers))
	if len(localServers) == 0 {
		err = errors.Join(err, r.reportDrained(ctx, record))
	}
	for _, step := range planSteps(record, r.Machine.Name, localServers, unfinishedHandovers) {
		var failed error
		switch step.Verb {
		case Erase:
			failed = r.eraseModel(ctx, step, record)
		case Start:
			failed = r.startServers(ctx, step, record.Models[step.Name])
		case Revert:
			failed = r.revertConfig(ctx, record.Models[step.Name], localServers[slices.IndexFunc(localServers, func(s Server) bool { return s.ID == step.ID })])
		default:
			failed = r.agent.Do(ctx, step)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", step.Name, failed))
		}
	}
	return err
}

// startServers executes the Start step s for the model m, unless servers on other machines should become active first.
func (r *reconcileLoop) startServers(ctx context.Context, s Step, m Model) error {
	// If s.Count is more than m assigns to this machine, the step restarts a server that was meant to leave, but exited
	// before it had handed over its rows. The handover cannot finish while another server with rows is offline. In that
	// case, assign the leaving server to this machine again.
	if unfinished := s.Count > m.Machines[r.Machine.Name]; unfinished && r.isRemoteRowOwnerOffline(s.Name, m) {
		return r.undoScaleDown(ctx, s, m)
	}

	active, err := r.view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
	if err != nil {
		return err
	}
	_, suspected := r.planner.recentlyDegraded[r.Machine.Name]
	if r.delayedStarts.shouldDelay(r.Machine.Name, suspected, m, len(active), time.Now()) {
		return nil
	}
	return r.agent.Do(ctx, s)
}

// isRemoteRowOwnerOffline reports whether a server on another machine that owns rows of m has no session. Until that
// server is back, no other can hand over its rows and leave.
func (r *reconcileLoop) isRemoteRowOwnerOffline(name string, m Model) bool {
	known := r.planner.rosters.byModelID[m.ID]
	disks := r.Disks(m.Type, name)
	elsewhere := func(id string) bool { return !slices.Contains(disks, id) }
	return known.manifest.Ring.Copies > 0 && slices.ContainsFunc(slices.Collect(maps.Keys(known.awaySince)), elsewhere)
}

// undoScaleDown raises the number of servers that m assigns to this machine back to s.Count, after a fault has kept one
// of them from leaving. Without this, that server would be started and told to leave over and over until the fault
// ends. The planner then decides again which server leaves, and this time knows of the fault.
func (r *reconcileLoop) undoScaleDown(ctx context.Context, s Step, m Model) error {
	return Update(ctx, r.c, func(record *Record) error {
		if now := record.Models[s.Name]; now.equal(m) && now.Machines != nil {
			now.Machines[r.Machine.Name] = s.Count
		}
		return nil
	})
}

// eraseModel deletes a deleted model's data on this machine, and then removes the machine from the model's placement.
func (r *reconcileLoop) eraseModel(ctx context.Context, s Step, record Record) error {
	m := record.Models[s.Name]

	// A machine that was absent may still have the saved files of an earlier model with this name. assignSaveDir
	// moves them away, so that they are not erased with this model's.
	r.assignSaveDir(s.Name, m)
	if history := m.Versions.ID; history != "" && r.History != nil {
		if err := r.History.Erase(history); err != nil {
			return err
		}
	}
	if err := r.Erase(s.Type, s.Name); err != nil {
		return err
	}

	// A challenger and its current model share their saves, so only the last of the two deletes them.
	other, exists := record.Models[Rival(s.Name)]
	if r.Saves != nil && (!exists || other.Deleted) {
		if err := r.Saves.EraseSaves(s.Type, s.Name); err != nil {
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

// fillInRegistrationState fills in the fields of s that the agent does not know: Registered, Active, Others and
// Outdated.
func (r *reconcileLoop) fillInRegistrationState(ctx context.Context, s *Server) error {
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

// isWithdrawnAndNotInManifest reports whether the server s has unregistered itself because of a fault, and the cached
// manifest of m no longer lists it as a member.
func (r *reconcileLoop) isWithdrawnAndNotInManifest(s Server, m Model) bool {
	known, counted := r.planner.rosters.byModelID[m.ID]
	return counted && slices.ContainsFunc(r.planner.reports.Withdrawn(), func(report health.Report) bool {
		return report.Server.String() == s.ID && !known.manifest.Has(report.ID)
	})
}

// findModelsWithUnfinishedHandover returns the models with a member that has no session, although its state directory
// is on this machine. Such a server has exited before it had handed over its data. localServers lists the servers that
// run on this machine.
func (r *reconcileLoop) findModelsWithUnfinishedHandover(ctx context.Context, record Record, localServers []Server) (names map[string]bool, err error) {
	names = map[string]bool{}
	for name, m := range record.Models {
		c, failed := r.planner.rosters.countServers(ctx, name, m, time.Now())
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
		}
		starting := func(s Server) bool { return s.Name == name && !s.Registered }

		// A server that is still starting has no session yet, so it could be mistaken for one that has stopped.
		if len(c.awayFor) == 0 || slices.ContainsFunc(localServers, starting) {
			continue
		}
		disks := r.Disks(m.Type, name)
		here := func(id string) bool { return slices.Contains(disks, id) }

		// The cached list of members may be old, so confirm that the stored manifest still lists the server.
		if slices.ContainsFunc(slices.Collect(maps.Keys(c.awayFor)), here) {
			away, failed := readStoppedMembers(ctx, manifest.Store{Coordinator: r.c, Type: m.Type, Name: name}, localServers)
			names[name] = slices.ContainsFunc(away, here)
			err = errors.Join(err, failed)
		}
	}
	return names, err
}

// revertConfig makes m return to its fallback configuration, because the server s does not start with the new one.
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
