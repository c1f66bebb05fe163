package overview

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	period = time.Second // interval between views
	// linger is how long a cluster is still watched after the last listener has left.
	linger = 10 * time.Second
	// recheck is the time in which the end of a registration becomes known.
	recheck = 150 * time.Millisecond
	// ensemblePeriod is the interval at which the coordination service is polled.
	ensemblePeriod = 2 * time.Second

	maxListeners = 1000 // per cluster
	backlog      = 4    // number of views by which a listener may lag
)

// ErrBusy is the error for too many listeners.
var ErrBusy = errors.New("too many pages are open; try again later")

// watch watches one cluster as long as it has listeners.
type watch struct {
	node    *Reporter
	cluster activity.Cluster
	first   chan struct{} // closed when there is a view

	// Used by run only.
	pool    *rpc.Pool
	members []activity.Process
	turn    int

	mu         sync.Mutex
	state      *state // changed by run only
	clusters   []activity.Cluster
	ensemble   *activity.Ensemble
	problem    string
	conditions []activity.Condition
	risks      []activity.Risk
	faults     []activity.Risk // according to the latest answers
	now        float64
	full       []byte // the current view as JSON; nil until it is needed
	listeners  map[*Listener]struct{}
	used       time.Time // when the watch last had a listener
}

// Listener receives the views of a cluster.
type Listener struct {
	// Views receives a view as JSON every second. The first view is complete; later ones have only the new samples,
	// rounds and log lines. The channel is closed if the listener is too slow, or the process stops.
	Views <-chan []byte

	views chan []byte
	watch *watch
}

// Listen starts to watch a cluster. Empty strings select any. The caller must
// close the Listener.
func (n *Reporter) Listen(ctx context.Context, typ, name string) (*Listener, error) {
	cluster, err := n.Choose(ctx, typ, name)
	if err != nil {
		return nil, err
	}
	w, err := n.watch(cluster)
	if err != nil {
		return nil, err
	}
	select {
	case <-w.first:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-n.ctx.Done():
		return nil, n.ctx.Err()
	}
	return w.listen()
}

// watch returns the watch of a cluster, and starts it if necessary.
func (n *Reporter) watch(c activity.Cluster) (*watch, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ctx.Err() != nil {
		return nil, n.ctx.Err()
	}
	if w := n.watches[c]; w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.used = time.Now()
		return w, nil
	}
	w := &watch{
		node: n, cluster: c, first: make(chan struct{}), state: newState(c), used: time.Now(),
		listeners: make(map[*Listener]struct{}),
	}
	n.watches[c] = w
	n.wg.Go(n.ctx, w.run)
	return w, nil
}

// listen adds a listener.
func (w *watch) listen() (*Listener, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.listeners) >= maxListeners {
		return nil, ErrBusy
	}
	if w.full == nil {
		w.full = w.encode(w.state.full())
	}
	l := &Listener{views: make(chan []byte, backlog), watch: w}
	l.Views = l.views
	l.views <- w.full
	w.listeners[l] = struct{}{}
	return l, nil
}

// Close ends the listener.
func (l *Listener) Close() {
	l.watch.mu.Lock()
	defer l.watch.mu.Unlock()
	l.watch.remove(l)
	l.watch.used = time.Now()
}

// remove ends a listener. The caller holds the lock.
func (w *watch) remove(l *Listener) {
	if _, ok := w.listeners[l]; ok {
		delete(w.listeners, l)
		close(l.views)
	}
}

// run updates the view every second until there are no more listeners.
func (w *watch) run() {
	w.pool = rpc.NewPool(rpc.PoolOptions{
		Client: rpc.ClientOptions{Timeout: patience, ConnectTimeout: patience, TLS: w.node.server.Certs().Client},
		Expire: linger,
	})
	defer w.pool.Close()
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(w.node.ctx)
	defer cancel()
	known := make(chan struct{}) // closed once the coordination service has answered
	if w.node.Ensemble == nil {
		close(known)
	} else {
		asking.Go(func() { w.watchEnsemble(ctx, known) })
	}
	tick := time.NewTicker(period)
	defer tick.Stop()
	for !w.ended() {
		w.update(ctx)
		if w.state.hasUnasked() {
			w.update(ctx) // a server that has withdrawn has no session, but answers
		}

		select {
		case <-w.first:
		default:
			select {
			case <-known:
			case <-time.After(patience):
			}
			close(w.first)
		}
		wait.For(ctx, tick.C)
	}
}

// ended ends the watch if there are no more listeners.
func (w *watch) ended() bool {
	w.node.mu.Lock()
	defer w.node.mu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	closed := w.node.ctx.Err() != nil
	if !closed && (len(w.listeners) > 0 || time.Since(w.used) < linger) {
		return false
	}
	for l := range w.listeners {
		w.remove(l)
	}
	delete(w.node.watches, w.cluster)
	return true
}

// update asks all processes and sends the new view to the listeners.
func (w *watch) update(ctx context.Context) {
	members := w.list(ctx)
	w.mu.Lock()
	w.state.followPromotion(members)
	w.mu.Unlock()

	asked := part(w.state.questions(members), w.turn)
	w.turn++
	sent := time.Now()
	answers := w.askAll(ctx, asked)
	faults := activity.Faults(readings(asked, answers, sent, time.Now()))
	if ctx.Err() != nil {
		return
	}
	if w.state.silenced(asked, answers) {
		time.Sleep(recheck)
		members = w.list(ctx)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = activity.Seconds(time.Now())
	w.full = nil
	w.faults = faults
	view := w.state.update(w.now, members, asked, answers)
	if len(w.listeners) == 0 {
		return
	}
	text := w.encode(view)
	// Listeners that started before there was a cluster connect again to see the first one.
	outdated := len(w.clusters) > 0 && !slices.Contains(w.clusters, w.cluster)
	for l := range w.listeners {
		late := false
		select {
		case l.views <- text:
		default:
			late = true
		}
		if late || outdated {
			w.remove(l) // it connects again and gets a complete view
		}
	}
}

// list returns the processes that are registered, and this one. If the
// coordination service does not answer, it returns the last known ones.
func (w *watch) list(ctx context.Context) []activity.Process {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	clusters, err := w.node.Clusters(ctx)
	if err == nil {
		w.mu.Lock()
		w.clusters = clusters
		w.mu.Unlock()
	}
	if members, err := w.node.Members(ctx, w.cluster); err == nil {
		w.members = members
	}
	self := activity.Process{Addr: w.node.Addr(), Kind: w.node.Kind, Cluster: w.node.Cluster, Active: true}
	for _, m := range w.members {
		if m.Addr == self.Addr {
			return w.members
		}
	}
	return append([]activity.Process{self}, w.members...)
}

// watchEnsemble asks the coordination service until ctx is done. It closes known
// after the first answer.
func (w *watch) watchEnsemble(ctx context.Context, known chan struct{}) {
	for first := true; ctx.Err() == nil; first = false {
		next := time.After(ensemblePeriod)
		var problem string
		var conditions []activity.Condition
		var asking sync.WaitGroup
		asking.Go(func() { problem, conditions = w.diagnose(ctx) })
		var risks []activity.Risk
		if w.node.Risks != nil {
			asking.Go(func() { risks = w.node.Risks(ctx) })
		}
		e := w.node.Ensemble(ctx)
		asking.Wait()
		w.mu.Lock()
		w.ensemble, w.problem = e, problem
		w.risks = risks
		w.conditions = conditions
		w.mu.Unlock()
		if first {
			close(known)
		}
		wait.For(ctx, next)
	}
}

// diagnose returns the problem of the watched cluster, and the conditions of all.
func (w *watch) diagnose(ctx context.Context) (problem string, conditions []activity.Condition) {
	if w.node.Conditions != nil {
		conditions = w.node.Conditions(ctx, w.cluster)
	} else if w.node.Problem != nil {
		problem = w.node.Problem(ctx, w.cluster)
	}

	for _, c := range conditions {
		if c.Cluster == w.cluster {
			problem = c.What
		}
	}
	return problem, conditions
}

// encode completes a view and encodes it. The caller holds the lock.
func (w *watch) encode(v *View) []byte {
	v.Now, v.Self = round(w.now, 3), w.node.Addr()
	v.Cluster, v.Clusters, v.Ensemble, v.Problem = w.cluster, w.clusters, w.ensemble, w.problem
	v.Risks = activity.Distinct(w.faults, w.risks)
	v.Conditions = w.conditions
	text, _ := json.Marshal(v) // it has only text and finite numbers
	return slices.Clip(text)
}
