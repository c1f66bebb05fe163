// Package overview shows a whole cluster from any of its processes.
//
// Every process records what it does, and reports that to others with the method
// get_activity. While pages are open, their process calls this method on all others
// once a second (ask.go), joins their reports into one view (join.go), and sends the
// same bytes to all pages (watch.go).
package overview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Method is the name of the RPC method that returns what a process has done since
// a time: a Report as JSON. It is not for clients, and not in their statistics.
const Method = "get_activity"

// Settings are what the program provides for every kind of process. The zero value
// works.
type Settings struct {
	// Log has the latest lines of the program's log. If it is nil, only the lines
	// that the process itself logs are shown.
	Log *activity.Log
	// Ensemble returns the state of the coordination service. It may take seconds.
	// It is nil if there is none.
	Ensemble func(context.Context) *activity.Ensemble
	// Problem returns why a cluster is not as it should be, or "". It may take seconds, and may be nil.
	Problem func(context.Context, activity.Cluster) string
	// Risks returns the warnings of "jubatus cluster check", for all models. It may take seconds, and may be nil.
	Risks func(context.Context) []activity.Risk
	// Versions returns a model's versions in ascending order, and its replacements. It may take seconds, and may be nil.
	Versions func(context.Context, activity.Cluster) ([]activity.Version, []activity.Replacement)
	// Conditions is like Problem for all models, given the selected one. It takes precedence, and may be nil.
	Conditions func(context.Context, activity.Cluster) []activity.Condition
}

// Logger returns the logger that the process must use. It sets s.Log if that is
// missing.
func (s *Settings) Logger(l *slog.Logger) *slog.Logger {
	if s.Log != nil {
		return l
	}
	s.Log = &activity.Log{}
	return s.Log.Logger(l)
}

// Options describe a process. Functions may be nil, unless their comment says
// otherwise.
type Options struct {
	Settings
	Kind    string           // activity.Server, Proxy or Agent
	Addr    func() string    // where others reach this process; must be set
	Cluster activity.Cluster // a server's cluster; only the type for a proxy, and empty for an agent

	// Clusters returns the clusters that can be looked at. By default, that is
	// only Cluster.
	Clusters func(context.Context) ([]activity.Cluster, error)
	// Members returns the processes of a cluster that are registered. By default,
	// that is only this one. It must return soon, unless it is the first call.
	Members func(context.Context, activity.Cluster) ([]activity.Process, error)

	Counted  func(method string) bool                 // whether calls of a method are counted; by default, all are
	Metrics  func(context.Context, *activity.Metrics) // sets what this package cannot measure
	Unshared func() uint64                            // examples learned since the last MIX
	Rounds   func() []activity.Round                  // the latest MIX rounds, oldest first
	Lost     func() []activity.Loss                   // servers of the cluster that were lost lately
}

// Reporter is the part of a process that reports what it does, and shows its cluster.
type Reporter struct {
	recorder
	ctx  context.Context
	stop context.CancelFunc
	wg   wait.Group

	mu      sync.Mutex
	watches map[activity.Cluster]*watch
}

// New registers the method get_activity with the server of a process.
func New(s *rpc.Server, o Options) *Reporter {
	if o.Log == nil {
		o.Log = &activity.Log{}
	}
	if o.Clusters == nil {
		o.Clusters = func(context.Context) ([]activity.Cluster, error) { return []activity.Cluster{o.Cluster}, nil }
	}
	if o.Members == nil {
		o.Members = func(context.Context, activity.Cluster) ([]activity.Process, error) { return nil, nil }
	}
	counted := o.Counted
	o.Counted = func(method string) bool { return method != Method && (counted == nil || counted(method)) }
	if o.Metrics == nil {
		o.Metrics = func(context.Context, *activity.Metrics) {}
	}
	if o.Unshared == nil {
		o.Unshared = func() uint64 { return 0 }
	}
	if o.Rounds == nil {
		o.Rounds = func() []activity.Round { return nil }
	}
	if o.Lost == nil {
		o.Lost = func() []activity.Loss { return nil }
	}
	n := &Reporter{
		recorder: recorder{Options: o, server: s, started: time.Now()},
		watches:  make(map[activity.Cluster]*watch),
	}
	n.ctx, n.stop = context.WithCancel(context.Background())
	// A server whose threads are all busy must still answer.
	s.HandleUnbounded(Method, n.getActivity)
	return n
}

// Start starts recording in the background, unless the reporter is closed.
func (n *Reporter) Start() { n.wg.Go(n.ctx, func() { n.run(n.ctx) }) }

// Close ends all that New and Start have started. Reports are still returned.
func (n *Reporter) Close() {
	n.stop()
	n.wg.Wait()
}

// getActivity handles the method get_activity.
func (n *Reporter) getActivity(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	if err := args.Tuple(1); err != nil {
		return out, err
	}
	since, err := args.Float64()
	if err != nil {
		return out, err
	}
	text, err := json.Marshal(n.report(ctx, since))
	if err != nil {
		return out, err
	}
	return mpack.AppendRaw(out, text), nil
}

// ErrNoCluster is the error for a cluster that does not exist.
var ErrNoCluster = errors.New("there is no such cluster")

// Choose returns the cluster that a type and a name select. Empty ones select any.
func (n *Reporter) Choose(ctx context.Context, typ, name string) (activity.Cluster, error) {
	all, err := n.Clusters(ctx)
	if err != nil {
		return activity.Cluster{}, fmt.Errorf("the clusters are not known: %w", err)
	}
	return choose(all, n.Cluster, typ, name)
}

// choose returns the first cluster with a type and a name, which may be empty.
// Without both, it returns none if there is no cluster.
func choose(all []activity.Cluster, none activity.Cluster, typ, name string) (activity.Cluster, error) {
	i := slices.IndexFunc(all, func(c activity.Cluster) bool {
		return (typ == "" || typ == c.Type) && (name == "" || name == c.Name)
	})
	switch {
	case i >= 0:
		return all[i], nil
	case typ == "" && name == "":
		return none, nil
	default:
		return activity.Cluster{}, ErrNoCluster
	}
}
