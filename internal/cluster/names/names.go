// Package names detects calls to a server whose name means another model.
//
// The original's servers ignore that name, and clients rely on it. A name is therefore only wrong if a model has it.
package names

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/routes"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// retryPause is the time between two attempts to read the names.
const retryPause = time.Second

// Others follows the names of the other models. It keeps them while the coordination service does not answer.
type Others struct {
	names atomic.Pointer[map[string]bool] // nil until they have been read
	own   atomic.Pointer[string]          // likewise
}

// Own returns the name by which users know the model of the server's cluster, and false until it has been read.
func (o *Others) Own() (name string, known bool) {
	if own := o.own.Load(); own != nil {
		return *own, true
	}
	return "", false
}

// Has reports whether a client means another model by a name. known is false until the names have been read.
func (o *Others) Has(name []byte) (has, known bool) {
	names := o.names.Load()
	if names == nil {
		return false, false
	}
	return (*names)[string(name)], true
}

// Follow reads the names after each change, until ctx is done.
func (o *Others) Follow(ctx context.Context, c coord.Coordinator, own activity.Cluster) {
	t := &tree{coordinator: c, changed: make(chan struct{}, 1), stale: map[string]*atomic.Bool{}, children: map[string][]string{}}
	defer t.watches.Wait()
	for ctx.Err() == nil {
		clusters, err := t.read(ctx)
		if err != nil {
			wait.Sleep(ctx, retryPause)
			continue
		}
		o.own.Store(new(t.pairs.Names().Model(own.Type, own.Name)))
		o.names.Store(new(others(own, clusters, t.pairs.All())))
		wait.For(ctx, t.changed)
	}
}

// tree caches what has been read. Every server has one, so it reads only what has changed.
type tree struct {
	coordinator coord.Coordinator
	watches     sync.WaitGroup
	changed     chan struct{}
	stale       map[string]*atomic.Bool // by watched path
	children    map[string][]string     // by path
	pairs       routes.Pairs
}

// read returns the clusters that have a configuration, and updates the pairs.
func (t *tree) read(ctx context.Context) (all []activity.Cluster, err error) {
	types, err := t.list(ctx, coord.Configs)
	if err != nil {
		return nil, err
	}
	for _, typ := range types {
		names, err := t.list(ctx, coord.ConfigTypePath(typ))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			all = append(all, activity.Cluster{Type: typ, Name: name})
		}
	}
	// The record of wanted models changes often, and has no pair unless a name has a second cluster.
	if len(t.pairs.All()) == 0 && !slices.ContainsFunc(all, isSecond) {
		return all, nil
	}
	return all, t.refresh(ctx, wanted.Path, func() error { return t.pairs.Read(ctx, t.coordinator) })
}

func (t *tree) list(ctx context.Context, path string) ([]string, error) {
	err := t.refresh(ctx, path, func() (err error) {
		t.children[path], err = t.coordinator.Children(ctx, path)
		return err
	})
	return t.children[path], err
}

// refresh calls read unless it has succeeded since the last change at a path.
func (t *tree) refresh(ctx context.Context, path string, read func() error) error {
	stale, watched := t.stale[path]
	if !watched {
		stale = t.watch(ctx, path)
	}
	if !stale.Swap(false) {
		return nil
	}
	err := read()
	if err != nil {
		stale.Store(true)
	}
	return err
}

// watch returns a flag that is set now, and after each change at a path.
func (t *tree) watch(ctx context.Context, path string) *atomic.Bool {
	stale := new(atomic.Bool)
	stale.Store(true)
	t.stale[path] = stale
	changes := t.coordinator.Watch(ctx, path)
	t.watches.Go(func() {
		wait.Each(ctx, changes, func() {
			stale.Store(true)
			wait.Wake(t.changed)
		})
	})
	return stale
}

// isSecond reports whether a cluster is NAME@2.
func isSecond(c activity.Cluster) bool { return c.Name != wanted.Base(c.Name) }

// others returns the names by which clients mean other models than one.
func others(own activity.Cluster, clusters []activity.Cluster, pairs []wanted.Pair) map[string]bool {
	names := map[string]bool{}
	for _, c := range clusters {
		for _, name := range aliases(c, pairs) {
			names[name] = true
		}
	}
	for _, name := range aliases(own, pairs) { // a model of another type can have the same name
		delete(names, name)
	}
	return names
}

// aliases returns the names that mean a cluster, each with and without its type. After a promotion, the
// cluster NAME is the challenger, and NAME means the other one.
func aliases(c activity.Cluster, pairs []wanted.Pair) []string {
	name := wanted.Names(pairs).Model(c.Type, c.Name)
	all := []string{name, c.Type + "/" + name}
	if isSecond(c) {
		all = append(all, c.Name, c.Type+"/"+c.Name)
	}
	return all
}
