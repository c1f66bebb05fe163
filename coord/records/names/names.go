// Package names detects calls that reach a server under the name of another model.
//
// The original's servers ignore the name in a call, and clients rely on that. A name is therefore only wrong if another model has
// it.
//
// Most servers are only called by proxies, and never need the names. If all of them watched the configurations, each change of
// one model would cost every server some work. So a server watches the names only while calls depend on them.
package names

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// retryPause is the time between two attempts to read the names.
	retryPause = time.Second
	// patience is how long calls wait for the present names, before they use the last ones that were read.
	patience = time.Second
	// linger is the minimum time for which the names are still watched after a call has needed them.
	linger = 5 * time.Second
	// restPeriod is how often the names are read while no call needs them. It limits their age during an outage.
	restPeriod = 10 * time.Minute
)

// Others knows the names of the other models. It keeps them while the coordination service does not answer.
type Others struct {
	last   atomic.Pointer[reading] // nil until the names have been read
	needed atomic.Bool             // whether a call has needed the names lately
}

// reading is a snapshot of the models' names.
type reading struct {
	others map[string]bool
	own    string
	// settled has the names of the server's cluster, unless a promotion can change them.
	settled []string

	follower *follower
	followed bool                      // whether a change of the names leads to another reading
	replaced chan struct{}             // closed when a newer reading exists
	deadline atomic.Pointer[time.Time] // until when calls wait for a newer reading; nil until one waits
}

// Own returns the name by which users know the model of the server's cluster, and false until it has been read.
func (o *Others) Own() (name string, known bool) {
	switch r := o.last.Load(); {
	case r == nil:
		return "", false
	case r.settled != nil:
		return r.own, true
	default:
		return o.present(r).own, true
	}
}

// Has reports whether name belongs to another model. known is false until the names have been read.
func (o *Others) Has(name []byte) (has, known bool) {
	r := o.last.Load()
	if r == nil {
		return false, false
	}
	if len(name) == 0 || slices.ContainsFunc(r.settled, func(own string) bool { return own == string(name) }) {
		return false, true
	}
	return o.present(r).others[string(name)], true
}

// present returns the current names, given the last reading. If they are not being watched, it waits briefly for a new one.
func (o *Others) present(last *reading) *reading {
	if !o.needed.Load() { // so that concurrent calls do not write to one cache line
		o.needed.Store(true)
	}
	if last.followed {
		return last
	}

	wait.Wake(last.follower.demand)
	last.deadline.CompareAndSwap(nil, new(time.Now().Add(patience)))
	if rest := time.Until(*last.deadline.Load()); rest > 0 && last.follower.coordinator.Session().Valid {
		wait.Within(context.Background(), last.replaced, rest)
	}
	return o.last.Load()
}

// Follow reads the names whenever that is necessary, until ctx is done.
func (o *Others) Follow(ctx context.Context, c coord.Coordinator, own activity.Cluster) {
	f := &follower{Others: o, coordinator: c, own: own, demand: make(chan struct{}, 1)}
	rival := c.Watch(ctx, coord.ConfigPath(own.Type, wanted.Rival(own.Name)))
	for ctx.Err() == nil {
		wait.Woken(rival) // discard pending events, because the next reading includes their changes
		if f.read(ctx, nil) != nil {
			wait.Sleep(ctx, retryPause)
			continue
		}

		select {
		case <-ctx.Done():
		case <-rival:
		case <-time.After(restPeriod):
		case <-f.demand:
			f.followWhileNeeded(ctx)
		}
	}
}

// follower is the state of Follow.
type follower struct {
	*Others
	coordinator coord.Coordinator
	own         activity.Cluster
	demand      chan struct{} // receives when a call needs names that are not followed
	pairs       routes.Pairs  // as last read; only the pair of the server's own name is used
}

// followWhileNeeded reads the names after each change, until no call has needed them for a while.
func (f *follower) followWhileNeeded(ctx context.Context) {
	watches := coord.NewWatches(ctx, f.coordinator)
	defer watches.Close()
	defer wait.Woken(f.demand) // discard wake-ups from calls that arrived meanwhile
	check := time.NewTicker(linger)
	defer check.Stop()

	watches.Add(coord.Configs)
	for {
		select {
		case <-ctx.Done():
			return
		case <-check.C:
			if !f.needed.Swap(false) {
				return
			}
		case <-watches.Changed:
			if f.read(ctx, watches) != nil {
				wait.Sleep(ctx, retryPause)
				wait.Wake(watches.Changed)
			}
		}
	}
}

// read replaces the last reading. Unless watches is nil, it adds the paths that it reads to them.
func (f *follower) read(ctx context.Context, watches *coord.Watches) error {
	if watches != nil {
		types, err := f.coordinator.Children(ctx, coord.Configs)
		if err != nil {
			return err
		}
		for _, typ := range types { // in ZooKeeper, a watch does not extend to grandchildren
			watches.Add(coord.ConfigTypePath(typ))
		}
	}

	clusters, err := wanted.Configured(ctx, f.coordinator)
	if err != nil {
		return err
	}

	// The record of wanted models is large, and says nothing about a name without a second cluster.
	base := wanted.Base(f.own.Name)
	second := activity.Cluster{Type: f.own.Type, Name: wanted.Clusters(base)[1]}
	if f.pairs.Find(f.own.Type, []byte(base)) != nil || slices.Contains(clusters, second) {
		if err := f.pairs.Read(ctx, f.coordinator); err != nil {
			return err
		}
		if watches != nil {
			watches.Add(wanted.Path)
		}
	}

	next := interpret(f.own, clusters, f.pairs.Find(f.own.Type, []byte(base)))
	next.follower = f
	next.followed = watches != nil
	if last := f.last.Swap(next); last != nil {
		close(last.replaced)
	}
	return nil
}

// interpret builds the reading for a server of the cluster own. pair is the Pair of that cluster's name, or nil.
func interpret(own activity.Cluster, clusters []activity.Cluster, pair *wanted.Pair) *reading {
	pairs := slices.DeleteFunc(assumePairs(clusters), func(p wanted.Pair) bool { return p.Type == own.Type && p.Name == wanted.Base(own.Name) })
	if pair != nil {
		pairs = append(pairs, *pair)
	}
	r := &reading{others: others(own, clusters, pairs), own: wanted.Names(pairs).Model(own.Type, own.Name), replaced: make(chan struct{})}

	hasRival := slices.Contains(clusters, activity.Cluster{Type: own.Type, Name: wanted.Rival(own.Name)})
	inTrial := pair != nil && pair.Challenger != ""
	if !hasRival && !inTrial {
		r.settled = aliases(own, pairs)
	}
	return r
}

// assumePairs returns a pair for each name with a second cluster. It may confuse the roles of the two clusters, which
// together have the same names either way.
func assumePairs(clusters []activity.Cluster) (pairs []wanted.Pair) {
	for _, c := range clusters {
		if wanted.Side(c.Name) == 0 {
			continue
		}
		p := wanted.Pair{Type: c.Type, Name: wanted.Base(c.Name), Current: c.Name}
		if slices.Contains(clusters, activity.Cluster{Type: c.Type, Name: p.Name}) {
			p.Challenger = p.Name
		}
		pairs = append(pairs, p)
	}
	return pairs
}

// isSecond reports whether a cluster is NAME@2.
func isSecond(c activity.Cluster) bool { return c.Name != wanted.Base(c.Name) }

// others returns the names and aliases of all models except own.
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

// aliases returns the names by which clients can address c, each with and without its type. After a promotion, the cluster NAME
// runs the challenger, and the name NAME means the cluster NAME@2.
func aliases(c activity.Cluster, pairs []wanted.Pair) []string {
	name := wanted.Names(pairs).Model(c.Type, c.Name)
	all := []string{name, c.Type + "/" + name}
	if isSecond(c) {
		all = append(all, c.Name, c.Type+"/"+c.Name)
	}
	return all
}
