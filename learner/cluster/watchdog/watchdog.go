// Package watchdog withdraws a server that keeps its coordination session although it cannot do its work.
//
// To withdraw, a server ends its session, and uses the next one only for its report. All processes then treat it like any server
// that has lost its session, and it rejoins like one. Package health has the rules.
//
// A watchdog sleeps until a call to a peer or a write is slow or fails, or until another server reports a fault.
package watchdog

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/connecting"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/stall"
	"github.com/jubatus/jubatus-go/rpc"
)

// Server is what a Watchdog needs of its server.
type Server struct {
	Member      *member.Member
	Coordinator *connecting.Coordinator
	Client      rpc.ClientOptions // for connections to peers
	// Rejoining is called before a server that has withdrawn accepts the calls of proxies again.
	Rejoining func()
	// Contents describes the server's data. It may block for as long as the disk hangs.
	Contents func() Contents
	Log      *slog.Logger
}

// Watchdog watches one server. Its methods may be called concurrently.
type Watchdog struct {
	Server
	view    *coord.View // set by Start
	started atomic.Bool
	writing atomic.Bool // whether a probe of the disk is pending

	wantProbes chan struct{} // asks for a round of probes
	wantWrite  chan struct{} // asks for a probe of the disk
	wantSurvey chan struct{} // asks for the Contents
	changed    chan struct{} // wakes the driver

	round   atomic.Pointer[round]          // the latest round of probes
	survey  atomic.Pointer[survey]         // the latest result of Contents
	reports atomic.Pointer[health.Reports] // the other servers' reports, as last read
	cause   atomic.Pointer[string]         // nil unless the server has withdrawn
}

// New returns a watchdog, which does nothing until Start.
func New(s Server) *Watchdog {
	w := &Watchdog{
		Server:     s,
		wantProbes: make(chan struct{}, 1),
		wantWrite:  make(chan struct{}, 1),
		wantSurvey: make(chan struct{}, 1),
		changed:    make(chan struct{}, 1),
	}
	w.round.Store(&round{next: make(chan struct{})})
	w.survey.Store(new(survey))
	w.reports.Store(new(health.Reports))
	return w
}

// Start watches a server that has registered, until stop is called.
func (w *Watchdog) Start(view *coord.View) (stop func()) {
	w.view = view
	w.started.Store(true)

	return wait.Go(context.Background(), func(ctx context.Context) {
		var tasks sync.WaitGroup
		defer tasks.Wait()
		tasks.Go(func() { wait.Each(ctx, w.wantProbes, func() { w.probePeers(ctx) }) })
		tasks.Go(func() { wait.Each(ctx, w.wantWrite, func() { w.probeDisk(ctx) }) })
		tasks.Go(func() { wait.Each(ctx, w.wantSurvey, w.takeSurvey) })
		tasks.Go(func() { wait.Each(ctx, w.Member.Writes.Begun(), func() { w.noticeSlowWrite(ctx) }) })

		newDriver(w).run(ctx)
	})
}

// noticeSlowWrite wakes the driver if a write that has begun turns out to be slow.
func (w *Watchdog) noticeSlowWrite(ctx context.Context) {
	if wait.Sleep(ctx, stall.SlowAfter) && w.Member.Writes.Condition() != "" {
		wait.Wake(w.changed)
	}
}

// Withdrawn returns why the server has withdrawn, or "". w may be nil.
func (w *Watchdog) Withdrawn() string {
	if w != nil {
		if cause := w.cause.Load(); cause != nil {
			return *cause
		}
	}
	return ""
}

// report returns what the server knows of itself.
func (w *Watchdog) report() health.Report {
	self := w.Member.Server()
	return health.Report{
		Server: self.Identity, Type: w.Member.Store.Type, Name: w.Member.Store.Name, ID: self.ID, Machine: self.Machine,
		Unreachable: w.round.Load().unreachable, Disk: w.Member.Writes.Condition(), Withdrawn: w.Withdrawn(),
	}
}

// slowCall is how long a call to a peer may take before the peers are probed.
const slowCall = 500 * time.Millisecond

// Call makes a call to a peer. It requests probes if the call is slow or gets no answer, and cancels the call if the peer
// withdraws. w may be nil.
func (w *Watchdog) Call(ctx context.Context, addr string, call func(context.Context) ([]byte, error)) ([]byte, error) {
	if w == nil {
		return call(ctx)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watched := make(chan struct{})
	slow := time.AfterFunc(slowCall, func() {
		defer close(watched)
		defer cancel()
		w.awaitWithdrawal(ctx, addr)
	})

	result, err := call(ctx)
	if !answered(err) && !errors.Is(err, context.Canceled) {
		wait.Wake(w.wantProbes)
	}

	if !slow.Stop() {
		cancel()
		<-watched
	}
	return result, err
}

// awaitWithdrawal keeps requesting probes until the peer at addr has withdrawn, or ctx is done.
func (w *Watchdog) awaitWithdrawal(ctx context.Context, addr string) {
	withdrawn := func(r health.Report) bool { return r.Withdrawn != "" && r.Server.Addr() == addr }
	for ctx.Err() == nil && !slices.ContainsFunc(*w.reports.Load(), withdrawn) {
		wait.Wake(w.wantProbes)
		wait.Sleep(ctx, slowCall/4)
	}
}

// answered reports whether the result of a call shows that the peer can be reached.
func answered(err error) bool { return err == nil || errors.As(err, new(*rpc.RemoteError)) }

var (
	withdrawnGauge = metrics.Gauge("jubatus_withdrawn",
		"1 while the server has withdrawn from its model, because its disk hangs or it cannot exchange calls with its peers.")
	unreachableGauge = metrics.Gauge("jubatus_unreachable_peers",
		"Other servers of the model that the server's latest probes have not reached.")
	diskHungGauge = metrics.Gauge("jubatus_disk_hung",
		"1 while a write to the server's state directory has been pending for three seconds or more.")
)

// Metrics reports the server's faults. w may be nil.
func (w *Watchdog) Metrics(set metrics.Set) {
	if w == nil {
		return
	}

	r := w.report()
	set(withdrawnGauge, metrics.Flag(r.Withdrawn != ""))
	set(unreachableGauge, float64(len(r.Unreachable)))
	set(diskHungGauge, metrics.Flag(r.Disk == health.Hung))
}
