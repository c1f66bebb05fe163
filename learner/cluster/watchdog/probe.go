package watchdog

import (
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// probeMethod is the RPC method that tests a link. It takes and returns padding.
const probeMethod = "probe_link"

// padding is larger than a jumbo frame, so that a probe fails on a link that drops only large packets.
var padding = mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), make([]byte, 10_000))

// probePeriod is the minimum time between the starts of two rounds of probes, and between two probes of the disk.
const probePeriod = time.Second

// round is the result of probing all peers. It is immutable.
type round struct {
	ended       time.Time
	unreachable map[string]string // as in health.Report
	next        chan struct{}     // closed when the next round has ended
}

// recent reports whether the round is as new as it would be if the peers were probed all the time.
func (r *round) recent() bool { return time.Since(r.ended) < probePeriod+health.ProbeLimit }

// Handle registers the methods with which peers and commands probe the server.
func (w *Watchdog) Handle(s *rpc.Server) {
	s.HandleUnbounded(probeMethod, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return append(out, padding...), nil
	})
	s.HandleUnbounded(health.CheckMethod, func(ctx context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		if w.started.Load() {
			w.check(ctx)
		}
		return mpack.AppendRaw(out, w.report().Text()), nil
	})
}

// check requests probes of the peers and of the disk, and waits for the results.
func (w *Watchdog) check(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, probePeriod+health.ProbeLimit)
	defer cancel()

	wait.Wake(w.wantWrite)
	if last := w.round.Load(); time.Since(last.ended) > probePeriod {
		wait.Wake(w.wantProbes)
		wait.For(ctx, last.next)
	}

	const poll = 10 * time.Millisecond
	for wait.Sleep(ctx, poll) {
		if !w.writing.Load() || w.Member.Writes.Condition() != "" {
			return
		}
	}
}

// probePeers makes a round of probes, and waits until the next one may begin.
func (w *Watchdog) probePeers(ctx context.Context) {
	began := time.Now()
	peers := w.peers(ctx)
	errs := make([]error, len(peers))
	var probes sync.WaitGroup
	for i, peer := range peers {
		probes.Go(func() { errs[i] = w.probe(ctx, peer.Addr()) })
	}
	probes.Wait()
	if ctx.Err() != nil {
		return
	}

	result := &round{ended: time.Now(), unreachable: map[string]string{}, next: make(chan struct{})}
	for i, err := range errs {
		if !answered(err) {
			result.unreachable[peers[i].Addr()] = describe(err)
		}
	}
	close(w.round.Swap(result).next)
	if len(result.unreachable) > 0 {
		wait.Wake(w.changed)
	}

	wait.Sleep(ctx, probePeriod-time.Since(began))
}

// peers returns the other servers of the model that are registered or have a report.
func (w *Watchdog) peers(ctx context.Context) (peers []coord.Identity) {
	for _, r := range *w.reports.Load() {
		peers = append(peers, r.Server)
	}
	if w.Withdrawn() != "" { // all servers have reports then, and the cached view is outdated
		return peers
	}

	store := w.Member.Store
	registered, _ := w.view.Nodes(ctx, coord.NodesPath(store.Type, store.Name)) // the list is cached
	for _, id := range registered {
		if id != w.Member.Identity && !slices.Contains(peers, id) {
			peers = append(peers, id)
		}
	}
	return peers
}

// probe calls a peer on a new connection, because existing connections hide most new firewall rules, and a lack of file
// descriptors.
func (w *Watchdog) probe(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, health.ProbeLimit)
	defer cancel()

	client := rpc.NewClient(addr, w.Client)
	defer client.Close()
	_, err := client.Call(ctx, probeMethod, padding)
	return err
}

// describe returns why a probe has failed. The text has no local port, so it stays the same while the fault does.
func describe(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	return err.Error()
}

// probeDisk writes to the disk, so that an idle server notices if it hangs. It then waits until the next probe may begin.
func (w *Watchdog) probeDisk(ctx context.Context) {
	if w.Member.Dir == "" {
		return
	}

	w.writing.Store(true)
	write := w.Member.Writes.Begin()
	_ = files.Probe(w.Member.Dir) // only its duration matters; the journal reports a disk that returns errors
	w.Member.Writes.End(write)
	w.writing.Store(false)

	wait.Sleep(ctx, probePeriod)
}
