// Package routes tells a gateway which models exist and which servers have them, also while the
// coordination service does not answer.
//
// With a session, a Table follows all models and records their servers in a file. Without one, it
// asks the recorded servers and agents what they serve now, because addresses are reused.
package routes

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/catalog"
)

// View is the part of *coord.View that a proxy uses.
type View interface {
	Nodes(ctx context.Context, path string) ([]coord.Identity, error)
	Ring(ctx context.Context, path string) (*coord.Ring, error)
}

// Table is a View that does not depend on the coordination service.
type Table struct {
	View        View
	Coordinator coord.Coordinator
	File        string       // where the routes are recorded; empty for nowhere
	Agent       string       // the address of this machine's agent, or empty
	Obstacle    func() error // returns why the machine must get no clients despite its routes; may be nil
	Log         *slog.Logger

	Models   catalog.Catalog // the models that clients can call
	Clusters catalog.Catalog // the clusters of those models and of challengers
	Pairs    Pairs

	surveyed atomic.Pointer[surveyed] // nil while the view has the routes of all models

	// Only Run uses these fields.
	known    record
	written  []byte // the content of File, once the pending write has ended
	awaiting bool   // whether a listed model has no configuration
}

// ErrRemoved is why a gateway with a revoked certificate is not ready.
var ErrRemoved = errors.New("this machine was removed from its cluster")

// record is the content of the file.
type record struct {
	Models []model       `json:"models"`
	Pairs  []wanted.Pair `json:"pairs,omitempty"`
	Agents []string      `json:"agents"` // also those that have stopped; the most recently seen first
}

// model is a model with the servers that were last active.
type model struct {
	activity.Cluster
	Servers []coord.Identity `json:"servers"`
}

const (
	// period is the time between two refreshes of the table if nothing triggers one.
	period = time.Second
	// readLimit is how long the coordination service may take for each step of an update.
	readLimit = 3 * time.Second
	// maxAgents limits the agents in a record.
	maxAgents = 64
)

// Nodes implements View.
func (t *Table) Nodes(ctx context.Context, path string) ([]coord.Identity, error) {
	s := t.surveyed.Load()
	if s == nil {
		return t.View.Nodes(ctx, path)
	}
	if s.reconnected {
		if ids, err := t.View.Nodes(ctx, path); err != nil || len(ids) > 0 {
			return ids, err
		}
	}
	return s.actives[path], nil
}

// Ring implements View.
func (t *Table) Ring(ctx context.Context, path string) (*coord.Ring, error) {
	s := t.surveyed.Load()
	if s == nil {
		return t.View.Ring(ctx, path)
	}
	if s.reconnected {
		if ring, err := t.View.Ring(ctx, path); err != nil || ring.Len() > 0 {
			return ring, err
		}
	}
	return s.rings[path], nil
}

// Ready returns why calls should go to another gateway, or nil.
func (t *Table) Ready() error {
	if s := t.surveyed.Load(); s != nil && !s.reconnected {
		return s.unready
	}
	_, err := t.Models.List()
	return err
}

// Run keeps the table current until ctx is done. It calls servers through pool. After each update,
// it calls updated with the models whose servers have changed.
func (t *Table) Run(ctx context.Context, pool *rpc.Pool, updated func(changed []activity.Cluster)) {
	t.load()
	wake := make(chan struct{}, 1)
	var watches sync.WaitGroup
	defer watches.Wait()

	unwritten := make(chan []byte, 1)
	defer close(unwritten)
	watches.Go(func() { t.write(unwritten) })

	follow := func(changes <-chan struct{}) {
		watches.Go(func() { wait.Each(ctx, changes, func() { wait.Wake(wake) }) })
	}
	follow(t.Coordinator.SessionChanges(ctx))
	wantedChanges := t.Coordinator.Watch(ctx, wanted.Path)
	for _, s := range service.Services() {
		follow(t.Coordinator.Watch(ctx, coord.ConfigTypePath(s.Type)))
	}
	var offline time.Time    // when there was last no session
	var nextSurvey time.Time // until then, the last survey is reused, however often the session changes
	for listed := false; ctx.Err() == nil; {
		session, before := t.Coordinator.Session(), t.known.Models
		switch {
		case session.Valid && t.read(ctx, !listed, time.Since(offline) < session.Timeout) == nil:
			listed = true
			t.save(unwritten)
		case !session.Valid || t.surveyed.Load() != nil:
			listed, offline = false, time.Now()
			if t.surveyed.Load() == nil || !time.Now().Before(nextSurvey) {
				t.survey(ctx, pool)
				nextSurvey = time.Now().Add(surveyPause(t.known.Models))
			}
		}
		updated(changed(before, t.known.Models))
		select {
		case <-ctx.Done():
		case <-wake:
			listed = false
		case <-wantedChanges: // frequent while servers move, but rarely a change of the pairs
			listed = listed && !t.awaiting && t.samePairs(ctx)
		case <-time.After(period):
		}
	}
}

// samePairs reports whether the record of wanted models is known to have the present pairs.
func (t *Table) samePairs(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	record, err := wanted.Read(ctx, t.Coordinator)
	return err == nil && slices.Equal(record.Pairs(), t.Pairs.All())
}

// changed returns the models that have other servers than before.
func changed(before, now []model) (all []activity.Cluster) {
	old := map[activity.Cluster][]coord.Identity{}
	for _, m := range before {
		old[m.Cluster] = m.Servers
	}
	for _, m := range now {
		if !slices.Equal(old[m.Cluster], m.Servers) {
			all = append(all, m.Cluster)
		}
	}
	return all
}

// read updates t.known from the view, which watches each model from then on. If list is set, it lists the models first. recent is
// passed to reconnect.
func (t *Table) read(ctx context.Context, list, recent bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(readLimit, cancel) // a slow service would never meet one deadline for all steps
	defer stalled.Stop()
	all, _ := t.Clusters.List() // an earlier call has listed them, unless list is set
	if list {
		configured, err := wanted.Configured(ctx, t.Coordinator)
		if err != nil {
			return err
		}
		stalled.Reset(readLimit)
		all = slices.DeleteFunc(configured, func(c activity.Cluster) bool {
			_, known := service.Lookup(c.Type)
			return !known
		})

		record, err := t.Pairs.read(ctx, t.Coordinator) // last, because a challenger is recorded before its configuration
		if err != nil {
			return err
		}
		coming := unconfigured(record, all)
		t.awaiting = len(coming) > 0
		all = append(all, coming...)
	}
	next := record{Pairs: t.Pairs.All()}
	for _, m := range all {
		stalled.Reset(readLimit)
		servers, err := t.View.Nodes(ctx, coord.ActivesPath(m.Type, m.Name))
		if s, _ := service.Lookup(m.Type); err == nil && s.Ring {
			_, err = t.View.Ring(ctx, coord.RingPath(m.Type, m.Name))
		}
		if err != nil {
			return err
		}
		next.Models = append(next.Models, model{m, servers})
	}
	stalled.Reset(readLimit)
	agents, err := t.View.Nodes(ctx, coord.Supervisors)
	if err != nil {
		return err
	}
	for _, id := range agents {
		next.Agents = append(next.Agents, id.Addr())
	}
	for _, addr := range t.known.Agents {
		if len(next.Agents) < maxAgents && !slices.Contains(next.Agents, addr) {
			next.Agents = append(next.Agents, addr)
		}
	}
	t.known = next
	t.reconnect(recent)
	if list { // only now, or calls would find a model without its servers
		t.Clusters.Set(all)
		t.Models.Set(t.Pairs.Models(all))
	}
	return nil
}

// unconfigured returns the wanted models that are not in configured. A rollback to another configuration deletes the current one
// first. Meanwhile, calls must fail as if the servers were down, or clients would give up on the model.
func unconfigured(r wanted.Record, configured []activity.Cluster) (all []activity.Cluster) {
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		m := r.Models[name]
		if c := (activity.Cluster{Type: m.Type, Name: name}); !m.Deleted && !slices.Contains(configured, c) {
			all = append(all, c)
		}
	}
	return all
}

// reconnect returns to the routes of the view. If the session is recent, a model keeps its surveyed
// routes until one of its servers has registered again.
func (t *Table) reconnect(recent bool) {
	s := t.surveyed.Load()
	if s == nil || !recent {
		t.surveyed.Store(nil)
		return
	}
	next := &surveyed{reconnected: true, actives: map[string][]coord.Identity{}, rings: map[string]*coord.Ring{}}
	for _, m := range t.known.Models {
		if len(m.Servers) == 0 {
			next.add(m.Cluster, s.actives[coord.ActivesPath(m.Type, m.Name)])
		}
	}
	t.surveyed.Store(next)
}
