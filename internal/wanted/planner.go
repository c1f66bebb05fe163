package wanted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/manifest"
	"github.com/jubatus/jubatus-go/learner/service"
)

// defaultReplaceAfter is longer than the restart of a machine.
const defaultReplaceAfter = 10 * time.Minute

// planner changes the record, if its machine is the first of the connected ones. On the others, it only
// notes since when machines are absent.
type planner struct {
	*Keeper
	c    coord.Coordinator
	view *coord.View

	absent  map[string]time.Time // by machine
	rosters map[string]roster    // by the id of a model
}

// roster is what was last read about the members of a model.
type roster struct {
	registered, active int // at that time
	away               map[string]time.Time
}

func newPlanner(k *Keeper, c coord.Coordinator, view *coord.View) *planner {
	p := &planner{Keeper: k, c: c, view: view}
	p.restart()
	return p
}

// restart forgets what the planner has observed.
func (p *planner) restart() { p.absent, p.rosters = map[string]time.Time{}, map[string]roster{} }

// plan makes the next change of each model.
func (p *planner) plan(ctx context.Context, r Record, machines []Machine, now time.Time) (err error) {
	f := p.observe(r, machines, now)
	if len(machines) == 0 || machines[0].Name != p.Machine.Name {
		clear(p.rosters)
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		m := r.Models[name]
		next, failed := p.next(ctx, name, m, f, now)
		if failed == nil && (next == nil || !maps.Equal(next.Machines, m.Machines) || next.NextConfig != m.NextConfig) {
			// The loads in f are outdated now. The change of the record begins another round.
			return errors.Join(err, p.replace(ctx, name, m, next, r.Authority))
		}
		if failed != nil && failed != errOutdated { // which begins another round, too
			err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
		}
	}
	return err
}

// observe returns the state of the machines.
func (p *planner) observe(r Record, machines []Machine, now time.Time) fleet {
	f := fleet{map[string]int{}, map[string]bool{}, map[string]time.Duration{}, cmp.Or(p.ReplaceAfter, defaultReplaceAfter)}
	for _, m := range machines {
		if f.load[m.Name] = 0; now.Sub(m.Joined) < novice {
			f.novices[m.Name] = true
		}
	}
	absent := map[string]time.Time{}
	for _, m := range r.Models {
		for name, n := range m.Machines {
			if _, connected := f.load[name]; connected {
				f.load[name] += n
				continue
			}
			absent[name] = cmp.Or(p.absent[name], now)
			if f.absent[name] = now.Sub(absent[name]); r.Authority != p.Authority || p.Removed(name) {
				f.absent[name] = removed
			}
		}
	}
	p.absent = absent
	return f
}

// next returns the next state of a model, or nil if it has been deleted.
func (p *planner) next(ctx context.Context, name string, m Model, f fleet, now time.Time) (*Model, error) {
	registered, err := p.view.Nodes(ctx, coord.NodesPath(m.Type, name))
	if err != nil {
		return nil, err
	}
	erasing := func(machine string) bool { _, absent := f.absent[machine]; return !absent }
	switch {
	case m.Paused() && len(registered) > 0, m.Deleted && slices.ContainsFunc(slices.Collect(maps.Keys(m.Machines)), erasing):
		return &m, nil
	case m.Deleted:
		delete(p.rosters, m.ID)
		return nil, p.ifUnchanged(ctx, name, m, func() error { return deleteCluster(ctx, p.c, m.Type, name) })
	case m.NextConfig != "":
		err := p.ifUnchanged(ctx, name, m, func() error { return configure(ctx, p.c, m.Type, name, m.NextConfig) })
		m.NextConfig = ""
		return &m, err
	}
	store := manifest.Store{Coordinator: p.c, Type: m.Type, Name: name}
	c, err := p.count(ctx, store, m.ID, len(registered), now)
	if err != nil {
		return nil, err
	}
	table, _ := service.Lookup(m.Type)
	if ids := forgettable(m, c, table == nil || table.Divided, f.replaceAfter); len(ids) > 0 {
		return &m, p.forget(ctx, store, ids)
	}
	m.Machines = place(m, f, c)
	return &m, nil
}

var errOutdated = errors.New("the model has just changed")

// ifUnchanged calls do unless the stored model differs from the cached one.
func (p *planner) ifUnchanged(ctx context.Context, name string, m Model, do func() error) error {
	r, err := Read(ctx, p.c)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(r.Models[name], m) {
		return errOutdated
	}
	return do()
}

// count returns the census of a model. It reads the roster only if that may have changed.
func (p *planner) count(ctx context.Context, store manifest.Store, id string, registered int, now time.Time) (census, error) {
	actives, err := p.view.Nodes(ctx, coord.ActivesPath(store.Type, store.Name))
	if err != nil {
		return census{}, err
	}
	c := census{registered, len(actives), map[string]time.Duration{}}
	last, known := p.rosters[id]
	if known && last.registered == c.registered && last.active == c.active && len(last.away) == 0 {
		return c, nil
	}
	servers, err := store.Registered(ctx)
	if err != nil {
		return c, err
	}
	record, err := store.Read(ctx)
	if err != nil {
		return c, err
	}
	next := roster{c.registered, c.active, map[string]time.Time{}}
	for _, member := range record.Away(servers) {
		next.away[member] = cmp.Or(last.away[member], now)
		c.away[member] = now.Sub(next.away[member])
	}
	p.rosters[id] = next
	return c, nil
}

// forget removes servers from a roster, unless they have returned.
func (p *planner) forget(ctx context.Context, store manifest.Store, ids []string) error {
	_, err := store.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		for _, id := range ids {
			if m.Has(id) && !registered.Has(id) {
				p.Log.Warn(fmt.Sprintf("the model %s no longer waits for its server at %s, which others have replaced", store.Name, m.Roster[id].Address))
				m = m.Forget(id)
			}
		}
		return m, nil
	})
	return err
}

// replace stores the next state of a model unless that has changed meanwhile.
func (p *planner) replace(ctx context.Context, name string, before Model, next *Model, authority string) error {
	return Update(ctx, p.c, func(r *Record) error {
		if r.Authority != authority || !reflect.DeepEqual(r.Models[name], before) {
			return nil
		}
		if r.Authority != p.Authority { // the machines are those of another cluster
			r.Authority = p.Authority
			for _, m := range r.Models {
				clear(m.Machines)
			}
		} else if next != nil {
			r.Models[name] = *next
		} else {
			delete(r.Models, name)
		}
		return nil
	})
}

// configure stores a configuration. If there is none yet, the model is new, and must not continue one that
// had its name.
func configure(ctx context.Context, c coord.Coordinator, typ, name, text string) error {
	_, err := coord.ReadConfig(ctx, c, typ, name)
	if errors.Is(err, coord.ErrNoNode) {
		err = deleteCluster(ctx, c, typ, name)
	}
	if err == nil {
		err = coord.Prepare(ctx, c, typ, name)
	}
	if err == nil {
		err = coord.WriteConfig(ctx, c, typ, name, []byte(text))
	}
	return err
}

// deleteCluster deletes all nodes of a cluster. Its id goes with them, so that a later cluster with the
// name does not accept the state directories of this one.
func deleteCluster(ctx context.Context, c coord.Coordinator, typ, name string) error {
	if err := coord.DeleteConfig(ctx, c, typ, name); err != nil && !errors.Is(err, coord.ErrNoNode) {
		return err
	}
	return deleteTree(ctx, c, coord.ClusterPath(typ, name))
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
