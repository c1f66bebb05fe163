package wanted

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// defaultReplaceAfter is the default of Reconciler.ReplaceAfter. It leaves a machine enough time to reboot.
const defaultReplaceAfter = 10 * time.Minute

// maxPlanBatchTime is how long the planner collects changes of models before it stores them. Each write contains the
// whole record, so with one write per change, the cost of a restore would be quadratic in the number of models.
const maxPlanBatchTime = time.Second

// planner decides where servers run, and writes that to the stored Record. Every machine has a planner, but only the
// one on the first connected machine that is not leaving acts. The others only track since when machines are absent, so
// that they can take over.
type planner struct {
	*Reconciler
	c    coord.Coordinator
	view *coord.View

	rosters          *rosterCache
	recentlyDegraded recentlyDegraded

	// reports are the health reports that were read together with the cached Record.
	reports health.Reports

	// absentSince maps each absent machine to the time at which the planner first found it without a session.
	absentSince map[string]time.Time

	// evictionBeganAt maps the id of a model to the time at which its manifest was first seen without the faulty
	// servers that are being removed. They are removed from Model.Machines evictionDelay later.
	evictionBeganAt map[string]time.Time
}

// plan takes the next step toward the desired state of each model in r, such as placing a server, and stores the
// changes. If no model changes, it lets automatic models grow, or else advances the removal of machines.
func (p *planner) plan(ctx context.Context, r Record, machines []Machine, now time.Time) (err error) {
	// A removed machine can still have a session after its certificate was revoked. That machine must neither get
	// servers nor be expected to plan.
	machines = slices.DeleteFunc(slices.Clone(machines), func(m Machine) bool { return p.Removed(m.Name) })
	f := p.observeMachines(r, machines, now)
	if all := append(r.Staying(machines), machines...); len(all) == 0 || all[0].Name != p.Machine.Name {
		return nil
	}

	changes := map[string]*Model{}
	began := time.Now()
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		m := r.Models[name]
		next, failed := p.advanceModel(ctx, r, name, f, now)
		if failed == nil && (next == nil || !next.equal(m)) {
			changes[name] = next
			f.addPlannedServersToCounts(m, next)
		}

		// errModelChanged is not a failure: the record has changed meanwhile, and that change starts another round of
		// planning.
		if failed != nil && failed != errModelChanged {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
		}

		// A record that was restored from another cluster names that cluster's certificate authority. storeChanges then
		// only corrects the authority and clears the placements, and drops all planned changes. So planning more would
		// be wasted.
		foreign := r.Authority != p.Authority
		if len(changes) > 0 && (foreign || time.Since(began) >= maxPlanBatchTime) {
			break
		}
	}

	if len(changes) == 0 {
		changes = growModels(r, f)
	}

	// Storing the changes starts another round, which advances the removal of machines with the new record.
	if len(changes) > 0 {
		return errors.Join(err, p.storeChanges(ctx, r, changes))
	}
	return errors.Join(err, p.advanceDepartures(ctx, r, machines))
}

// addPlannedServersToCounts adds to f.serverCount the servers that next, the planned state of m, has in addition to
// those of m. Servers that next removes still count, because the change may not be stored.
func (f machineOverview) addPlannedServersToCounts(m Model, next *Model) {
	if next == nil {
		return
	}
	for machine := range f.serverCount {
		f.serverCount[machine] += max(next.Machines[machine]-m.Machines[machine], 0)
	}
}

// equal reports whether m and other have the same contents. A nil and an empty Machines are equal.
func (m Model) equal(other Model) bool {
	same := maps.Equal(m.Machines, other.Machines)
	m.Machines, other.Machines = nil, nil
	return same && reflect.DeepEqual(m, other)
}

// observeMachines returns the planner's view of the machines, and updates p.absentSince.
func (p *planner) observeMachines(r Record, machines []Machine, now time.Time) machineOverview {
	f := machineOverview{
		connected:       machines,
		serverCount:     map[string]int{},
		maxServers:      map[string]int{},
		leaving:         map[string]bool{},
		degraded:        map[string]bool{},
		newlyJoined:     map[string]bool{},
		absentFor:       map[string]time.Duration{},
		permanentlyLost: map[string]bool{},
		replaceAfter:    cmp.Or(p.ReplaceAfter, defaultReplaceAfter),
	}
	for _, m := range machines {
		f.serverCount[m.Name] = 0

		// The time can be in the future if the machine has joined with a clock that was ahead.
		if now.Sub(m.Joined).Abs() < newMachineAge {
			f.newlyJoined[m.Name] = true
		}
		f.maxServers[m.Name] = m.MaxServers
		f.degraded[m.Name] = m.Degraded
		if _, leaves := r.Leaving[m.Name]; leaves {
			f.leaving[m.Name] = true
		}
	}
	absent := map[string]time.Time{}
	for _, m := range r.Models {
		for name, n := range m.Machines {
			if _, connected := f.serverCount[name]; connected {
				f.serverCount[name] += n
				continue
			}
			f.permanentlyLost[name] = r.Leaving[name].Gone
			absent[name] = cmp.Or(p.absentSince[name], now)
			f.absentFor[name] = now.Sub(absent[name])
			if r.Authority != p.Authority || p.Removed(name) || f.permanentlyLost[name] {
				f.absentFor[name] = absentForever
			}
		}
	}
	p.absentSince = absent
	return f
}

// advanceModel takes the next step toward the desired state of the model name, and returns its new entry for
// r.Models. It returns nil once the model's deletion is complete.
func (p *planner) advanceModel(ctx context.Context, r Record, name string, f machineOverview, now time.Time) (*Model, error) {
	m := r.Models[name]
	store := manifest.Store{Coordinator: p.c, Type: m.Type, Name: name}
	if m.Paused() {
		if stopped, err := p.ensureModelServersStopped(ctx, store, m, f); !stopped {
			return &m, err
		}
	}

	// The model is about to be loaded from a file, which needs all its servers. So keep new servers off the machines
	// that were degraded recently, too.
	if m.Source != nil {
		f.degraded = p.recentlyDegraded.names()
	}

	connected := func(machine string) bool { _, absent := f.absentFor[machine]; return !absent }
	erases := func(x Machine) bool { _, placed := m.Machines[x.Name]; return placed && !x.Stalled }
	switch {
	case m.Deleted && slices.ContainsFunc(f.connected, erases):
		return &m, nil
	case m.Deleted:
		return nil, p.doIfModelUnchanged(ctx, name, m, func() error {
			return errors.Join(deleteTree(ctx, p.c, TalliesPath(name)), deleteCluster(ctx, p.c, m.Type, name))
		})
	case m.NextConfig != "":
		err := p.doIfModelUnchanged(ctx, name, m, func() error { return storeNextConfig(ctx, store, m) })
		m.NextConfig = ""

		// The model starts over from a file, so its servers' present data are not needed. Remove the absent, leaving
		// and degraded machines from its placement at once, instead of waiting for them.
		if m.Source != nil {
			m.Machines = maps.Clone(m.Machines)
			maps.DeleteFunc(m.Machines, func(machine string, _ int) bool {
				return !connected(machine) || f.leaving[machine] || f.degraded[machine]
			})
		}
		return &m, err
	case m.Source != nil && p.Removed(m.Source.Machine):
		if undone, err := cancelFileLoad(ctx, store, m.Source); undone || err != nil {
			m.recordLoadResult(errors.New("the machine with the file has been removed"))
			return &m, err
		}
	}
	c, err := p.rosters.countServers(ctx, name, m, now)
	if err != nil {
		return nil, err
	}
	known, reports := p.rosters.byModelID[m.ID], p.reports.Of(m.Type, name)
	f.faultyServers = m.Excused(f.connected, known.servers, reports)
	f.faultyOfflineMembers = Holdings{Manifest: known.manifest, Registered: known.servers}.countFaultyOfflineMembers(f.connected)
	f.modelOwnsRows = known.manifest.Ring.Copies > 0

	table, _ := service.Lookup(m.Type)
	// Keep Doubled as it is while a file is pending: an export that has begun must finish as one of a model that is Fixed.
	if m.Source == nil {
		m.Doubled = table != nil && table.Doubles() && known.manifest.Ring.Copies > 1
	}
	divided := table == nil || table.Divided
	if ids := supersededAbsentMemberIDs(m, c, divided && !known.areAbsentMembersRowsCovered(), f.replaceAfter); len(ids) > 0 {
		return &m, p.removeMembers(ctx, store, func(manifest.Manifest, manifest.Servers) []string { return ids })
	}
	for _, d := range r.Leaving {
		if d.Gone && len(c.awayFor) > 0 {
			err = errors.Join(err, p.removeMembers(ctx, store, d.removableMembers))
		}
	}

	// Once all servers run with the new configuration, there is no reason left to revert it.
	if placed, _ := f.countAssignedServers(m); c.active > 0 && c.active >= placed {
		m.Fallback = nil
	}
	if working, _ := f.countWorkingServers(m); c.active > 0 && c.active >= working {
		if m.Challenger && m.Source == nil && !m.Trial.Noted {
			err = errors.Join(err, p.beginChallengerTrial(ctx, r, name, &m))
		}
	}
	if done, failed := p.advanceEviction(ctx, store, &m, f, c, now); done {
		return &m, errors.Join(err, failed)
	}
	if machine := chooseMachineToExportModel(m, f, c); machine != "" {
		m.Source = &Source{File: rand.Text(), Machine: machine, Export: true}
	}
	m.Machines = planServersPerMachine(m, f, c)
	return &m, err
}

// ensureModelServersStopped reports whether all servers of m, which is being deleted or reconfigured, have stopped.
//
// An agent whose disk hangs cannot stop its servers, and an idle server does not notice the hung disk. So once only
// such servers are left, ensureModelServersStopped deletes their coordination nodes, which makes them exit.
func (p *planner) ensureModelServersStopped(ctx context.Context, store manifest.Store, m Model, f machineOverview) (bool, error) {
	nodes, err := p.view.Nodes(ctx, coord.NodesPath(store.Type, store.Name))
	stalled := slices.DeleteFunc(slices.Clone(f.connected), func(m Machine) bool { return !m.Stalled })
	if err != nil || len(nodes) == 0 || len(stalled) == 0 {
		return err == nil && len(nodes) == 0, err
	}

	registered, err := store.Registered(ctx)
	hasWorkingAgent := func(s manifest.Server) bool {
		return !slices.ContainsFunc(stalled, func(m Machine) bool { return m.Runs(s) })
	}
	if err != nil || slices.ContainsFunc(registered, hasWorkingAgent) {
		return false, err
	}

	err = p.doIfModelUnchanged(ctx, store.Name, m, func() (err error) {
		for _, s := range registered {
			err = errors.Join(err, p.c.Delete(ctx, coord.NodePath(store.Type, store.Name, s.Identity)))
		}
		return err
	})
	return err == nil, err
}

// beginChallengerTrial starts the comparison of the challenger m with the current model: it lets m receive copies of
// updates, and notes the epoch of each model in m.Trial.
func (p *planner) beginChallengerTrial(ctx context.Context, r Record, name string, m *Model) error {
	if current := r.Models[Rival(name)]; current.Paused() || current.Source != nil && current.Source.File == current.Restored {
		// The current model is paused or still being restored, so its epoch is not final. A later round begins the trial.
		return nil
	}
	var epochs [2]uint64
	for side, cluster := range Clusters(name) {
		now, err := manifest.Store{Coordinator: p.c, Type: m.Type, Name: cluster}.Read(ctx)
		if err != nil {
			return err
		}
		epochs[side] = now.Epoch.Number
	}

	// Trial.Answered says that the challenger was the current model before, but release 1.4.0 does not record it.
	// Assume so for a challenger that already receives updates and runs in the cluster NAME.
	m.Trial.Answered = m.Trial.Answered || m.Receives && Side(name) == 0
	m.Trial.Noted, m.Trial.Epochs = true, epochs
	m.Receives = true
	return nil
}

// errModelChanged means that the planner has skipped a step, because the model's desired state had changed since the
// step was planned.
var errModelChanged = errors.New("the model has just changed")

// doIfModelUnchanged calls do if the stored entry of the model name still equals m, and returns errModelChanged
// otherwise. It guards destructive steps against an outdated cache.
func (p *planner) doIfModelUnchanged(ctx context.Context, name string, m Model, do func() error) error {
	r, err := Read(ctx, p.c)
	if err != nil {
		return err
	}
	if !r.Models[name].equal(m) {
		return errModelChanged
	}
	return do()
}

// removeMembers drops the servers that the function ids returns from the members of the manifest in store, except for
// those that have registered again.
func (p *planner) removeMembers(ctx context.Context, store manifest.Store, ids func(manifest.Manifest, manifest.Servers) []string) error {
	_, err := store.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		for _, id := range ids(m, registered) {
			if m.Has(id) && !registered.Has(id) {
				p.Log.Warn(fmt.Sprintf("the model %s no longer waits for its server at %s", store.Name, m.Roster[id].Address))
				m = m.Forget(id)
			}
		}
		return m, nil
	})
	return err
}

// storeChanges writes the models in changes to the record. A nil entry deletes its model. before is the record from
// which the changes were planned. A model that has changed since then is skipped, so that a user's command is never
// overwritten.
func (p *planner) storeChanges(ctx context.Context, before Record, changes map[string]*Model) error {
	return Update(ctx, p.c, func(r *Record) error {
		if r.Authority != before.Authority || !maps.Equal(r.Leaving, before.Leaving) {
			return nil
		}

		// The record comes from a backup of another cluster, whose machines do not exist here.
		if r.Authority != p.Authority {
			r.Authority = p.Authority
			for _, m := range r.Models {
				clear(m.Machines)
			}
			return nil
		}

		for name, next := range changes {
			switch {
			case !r.Models[name].equal(before.Models[name]):
			case next == nil:
				delete(r.Models, name)
			default:
				r.Models[name] = *next
			}
		}
		return nil
	})
}

// storeNextConfig makes m.NextConfig the stored configuration of the cluster.
//
// A new model, or one that starts from a file, must not continue an earlier model with the same name, so the cluster's
// nodes are deleted first. If there is a file, the servers execute no client calls until it is loaded.
func storeNextConfig(ctx context.Context, s manifest.Store, m Model) error {
	c := s.Coordinator
	config, err := ConfigText(ctx, c, m.NextConfig)
	if err != nil {
		return err
	}

	_, err = coord.ReadConfig(ctx, c, s.Type, s.Name)
	switch {
	case m.Source != nil && m.Source.Restarted:
		err = resetCluster(ctx, c, s.Type, s.Name)
	case errors.Is(err, coord.ErrNoNode) || err == nil && m.Source != nil:
		err = deleteCluster(ctx, c, s.Type, s.Name)
	}
	if err == nil {
		err = coord.Prepare(ctx, c, s.Type, s.Name)
	}
	if err == nil && m.Source != nil {
		first := manifest.Manifest{Cluster: rand.Text(), Epoch: manifest.Epoch{Config: config}, Hold: m.Source.File}
		_, err = s.Update(ctx, func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error) { return first, nil })
	}

	// The configuration is written last, because servers can start as soon as it exists.
	if err == nil {
		err = coord.WriteConfig(ctx, c, s.Type, s.Name, []byte(config))
	}
	return err
}

// deleteCluster deletes all coordination nodes of a cluster. That includes the cluster's id, so a later cluster with
// the same name does not accept the state directories of this one.
func deleteCluster(ctx context.Context, c coord.Coordinator, typ, name string) error {
	if err := resetCluster(ctx, c, typ, name); err != nil {
		return err
	}
	return deleteTree(ctx, c, coord.ClusterPath(typ, name))
}

// resetCluster deletes the configuration and the nodes of a cluster whose model starts over. It keeps the node that
// lists the model's saves, because the saved files stay.
func resetCluster(ctx context.Context, c coord.Coordinator, typ, name string) error {
	if err := coord.DeleteConfig(ctx, c, typ, name); err != nil && !errors.Is(err, coord.ErrNoNode) {
		return err
	}

	dir := coord.ClusterPath(typ, name)
	children, err := c.Children(ctx, dir)
	for _, child := range children {
		if child != saverecord.Node {
			err = cmp.Or(err, deleteTree(ctx, c, dir+"/"+child))
		}
	}
	return err
}

func deleteTree(ctx context.Context, c coord.Coordinator, path string) error {
	children, err := c.Children(ctx, path)
	for _, child := range children {
		err = cmp.Or(err, deleteTree(ctx, c, path+"/"+child))
	}
	if err != nil {
		return err
	}
	return c.Delete(ctx, path)
}
