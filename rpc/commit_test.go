package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Replies to calls that arrive together are sent after one commit, and are errors if it fails.
// On the real clock, a call that is preempted counts as slow, and the next one does not delay earlier replies.
func TestCommit(t *testing.T) { synctest.Test(t, testCommit) }

func testCommit(t *testing.T) {
	var commits atomic.Int32
	var failure atomic.Pointer[error]
	s := NewServer(Options{Commit: func() error {
		commits.Add(1)
		if err := failure.Load(); err != nil {
			return *err
		}
		return nil
	}})
	changes := 0 // of the only connection that makes them
	s.Handle("change", func(ctx context.Context, req *Request, out []byte) ([]byte, error) {
		changes++
		copied := *req // as for a handler that gets other arguments
		copied.Commit()
		return echo(ctx, req, out)
	})
	s.Handle("echo", echo)
	l := newPipes()
	go s.Serve(l)
	defer s.Close()
	conn := l.connect(t)
	defer conn.Close()
	exchange := func(send []byte, size int) ([]byte, error) {
		t.Helper()
		conn.SetDeadline(time.Now().Add(poll.Limit))
		if _, err := conn.Write(send); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, size)
		_, err := io.ReadFull(conn, got)
		return got, err
	}
	reply := func(send []byte) ([]byte, error) { return exchange(send, 5*bytes.Count(send, []byte{0x90})) }
	change, ask := request(1, "change", 0x90), request(2, "echo", 0x90)
	if _, err := reply(ask); err != nil || commits.Load() != 0 {
		t.Errorf("%d commits without a change, %v", commits.Load(), err)
	}
	if _, err := reply(bytes.Repeat(change, 10)); err != nil || commits.Load() != 1 {
		t.Errorf("%d commits for 10 changes, %v", commits.Load(), err)
	}
	if _, err := reply(ask); err != nil || commits.Load() != 1 {
		t.Errorf("%d commits after another call, %v", commits.Load(), err)
	}
	full := errors.New("disk full")
	failure.Store(&full)
	want := append(appendError(appendResponseHeader(nil, 2), full), appendError(appendResponseHeader(nil, 1), full)...)
	if got, err := exchange(append(bytes.Clone(ask), change...), len(want)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("after a failed commit: %q, %v", got, err)
	}
	failure.Store(nil)
	if _, err := reply(change); err != nil || changes != 12 {
		t.Errorf("%d changes, %v", changes, err)
	}
}

// syncTime is how long the commits of a slowDisk take.
const syncTime = 200 * time.Millisecond

// slowDisk is a server whose method "change" needs a slow commit. It must run in a synctest bubble.
type slowDisk struct {
	*Server
	t        *testing.T
	listener *pipes

	changes, committedChanges, commits atomic.Int32
	fails                              atomic.Bool
}

var errDisk = errors.New("the disk has failed")

func onSlowDisk(t *testing.T, opt Options, test func(*testing.T, *slowDisk)) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowDisk{t: t, listener: newPipes()}
		opt.Commit = d.commit
		d.Server = NewServer(opt)
		d.Handle("echo", echo)
		d.Handle("change", d.change(0))
		d.Handle("slow_change", d.change(2*slowCallThreshold))
		d.Handle("attach", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
			req.Attach(mpack.AppendRaw(nil, "body"), func() {})
			return out, nil
		})
		go d.Serve(d.listener)
		defer d.Close()
		test(t, d)
	})
}

// change returns a handler that takes some time, and whose result is the number of its change.
func (d *slowDisk) change(takes time.Duration) Handler {
	return func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		time.Sleep(takes)
		req.Commit()
		return mpack.AppendUint(out, uint64(d.changes.Add(1))), nil
	}
}

func (d *slowDisk) commit() error {
	changes := d.changes.Load()
	d.commits.Add(1)
	time.Sleep(syncTime)
	if d.fails.Load() {
		return errDisk
	}
	d.committedChanges.Store(changes)
	return nil
}

// send connects, and sends the calls of some methods at once. Their ids count from firstID.
func (d *slowDisk) send(firstID uint32, methods ...string) net.Conn {
	conn := d.listener.connect(d.t)
	d.t.Cleanup(func() { conn.Close() })
	d.sendMore(conn, firstID, methods...)
	return conn
}

func (d *slowDisk) sendMore(conn net.Conn, firstID uint32, methods ...string) {
	d.t.Helper()
	var requests []byte
	for i, method := range methods {
		requests = append(requests, request(firstID+uint32(i), method, 0x90)...)
	}
	if _, err := conn.Write(requests); err != nil {
		d.t.Fatal(err)
	}
	synctest.Wait()
}

// expectReplies reads replies, and compares their descriptions, which have their ids without relayBit and their delays.
func (d *slowDisk) expectReplies(conn net.Conn, want ...string) {
	d.t.Helper()
	began := time.Now()
	in := newMessageReader(DefaultMaxFrame)
	var got []string
	for len(got) < len(want) {
		msg, err := in.next()
		if msg == nil && err == nil {
			err = in.fill(conn)
		}
		if err != nil {
			d.t.Fatalf("after the replies %q: %v", got, err)
		}
		if msg == nil {
			continue
		}

		id, failure, _, _ := in.s.parseResponse(msg)
		verb := "succeeds"
		if !bytes.Equal(failure, nilObject) {
			verb = "fails"
		}
		got = append(got, fmt.Sprintf("%d %s after %v", id&^relayBit, verb, time.Since(began)))
	}
	if !slices.Equal(got, want) {
		d.t.Errorf("the replies are %q, want %q", got, want)
	}
}

// The calls of a stream share their commits, even if each of them is slow. None is answered before its commit.
func TestStreamSharesCommits(t *testing.T) {
	for _, method := range []string{"change", "slow_change"} {
		for _, relay := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, relayed: %t", method, relay), func(t *testing.T) {
				onSlowDisk(t, Options{}, func(t *testing.T, d *slowDisk) {
					pool := NewPool(PoolOptions{Client: ClientOptions{Dial: d.listener.dial, Relay: relay}})
					defer pool.Close()

					const calls = 1000
					var callers sync.WaitGroup
					for range calls {
						callers.Go(func() {
							result, err := pool.Call(t.Context(), "", 0, method, []byte{0x90})
							r := mpack.NewReader(result)
							if n, _ := r.Uint32(); err != nil || int32(n) > d.committedChanges.Load() {
								t.Errorf("change %d is answered when %d are committed: %v", n, d.committedChanges.Load(), err)
							}
						})
					}
					callers.Wait()
					if commits := d.commits.Load(); commits > calls/50 {
						t.Errorf("%d calls need %d commits", calls, commits)
					}
				})
			})
		}
	}
}

// A connection executes further calls during a commit. Only the replies to a proxy's queries overtake those of updates.
func TestRepliesDuringACommit(t *testing.T) {
	for name, test := range map[string]struct {
		firstID uint32
		fails   bool
		later   []string
		want    []string
	}{
		"a client's query":   {0, false, []string{"echo"}, []string{"0 succeeds after 200ms", "1 succeeds after 200ms", "2 succeeds after 200ms"}},
		"a client's update":  {0, false, []string{"change"}, []string{"0 succeeds after 200ms", "1 succeeds after 200ms", "2 succeeds after 400ms"}},
		"a client's failure": {0, true, []string{"echo"}, []string{"0 fails after 200ms", "1 fails after 200ms", "2 succeeds after 200ms"}},
		"a proxy's calls": {relayBit, false, []string{"change", "echo"},
			[]string{"3 succeeds after 0s", "0 succeeds after 200ms", "1 succeeds after 200ms", "2 succeeds after 400ms"}},
		"a proxy's failure": {relayBit, true, []string{"change", "echo"},
			[]string{"3 succeeds after 0s", "0 fails after 200ms", "1 fails after 200ms", "2 fails after 400ms"}},
		"an attached body": {relayBit, false, []string{"attach"}, []string{"0 succeeds after 200ms", "1 succeeds after 200ms", "2 succeeds after 200ms"}},
	} {
		t.Run(name, func(t *testing.T) {
			onSlowDisk(t, Options{}, func(_ *testing.T, d *slowDisk) {
				d.fails.Store(test.fails)
				conn := d.send(test.firstID, "change", "change")
				d.sendMore(conn, test.firstID+2, test.later...)
				d.expectReplies(conn, test.want...)
			})
		})
	}
}

// Calls that wait for a commit in the background keep their connection open, and are answered when the server stops.
func TestQueuedRepliesAreNotDropped(t *testing.T) {
	t.Run("the idle timeout", func(t *testing.T) {
		onSlowDisk(t, Options{IdleTimeout: syncTime / 4}, func(_ *testing.T, d *slowDisk) {
			conn := d.send(0, "change", "change")
			d.expectReplies(conn, "0 succeeds after 200ms", "1 succeeds after 200ms")
			d.sendMore(conn, 2, "echo")
			d.expectReplies(conn, "2 succeeds after 0s")
		})
	})
	t.Run("a shutdown", func(t *testing.T) {
		onSlowDisk(t, Options{Stopping: errors.New("stopping")}, func(t *testing.T, d *slowDisk) {
			conn := d.send(0, "change", "change")
			go d.Shutdown(t.Context())
			d.expectReplies(conn, "0 succeeds after 200ms", "1 succeeds after 200ms")
			d.sendMore(conn, 2, "change")
			d.expectReplies(conn, "2 fails after 0s")
		})
	})
	t.Run("an invalid message", func(t *testing.T) {
		onSlowDisk(t, Options{}, func(_ *testing.T, d *slowDisk) {
			conn := d.send(0, "change", "change")
			conn.Write([]byte{0xc1})
			d.expectReplies(conn, "0 succeeds after 200ms", "1 succeeds after 200ms")
		})
	})
}

// While a disk is slow, a connection executes only as many updates as its limit and the memory budget allow.
func TestUncommittedCallsAreBounded(t *testing.T) {
	const callSize = 100 << 10
	for name, test := range map[string]struct {
		memory *budget.Budget
		most   int32
	}{
		"much memory":   {budget.New(1 << 30), maxQueuedBytes/callSize + 2},
		"little memory": {budget.New(4 << 20), 2<<20/callSize + 2},
	} {
		t.Run(name, func(t *testing.T) {
			onSlowDisk(t, Options{Limits: Limits{Memory: test.memory}}, func(t *testing.T, d *slowDisk) {
				pool := NewPool(PoolOptions{Client: ClientOptions{Dial: d.listener.dial, Relay: true}})
				var callers sync.WaitGroup
				for range 200 {
					callers.Go(func() {
						if _, err := pool.Call(t.Context(), "", 0, "change", mpack.AppendRaw(nil, make([]byte, callSize))); err != nil {
							t.Error(err)
						}
					})
				}
				synctest.Wait()
				if executed := d.changes.Load(); executed < test.most/2 || executed > test.most {
					t.Errorf("%d calls are executed during the first commit, want about %d", executed, test.most)
				}

				callers.Wait()
				pool.Close()
				synctest.Wait()
				if used := test.memory.Stats().Used; used != 0 {
					t.Errorf("%d bytes are still charged", used)
				}
			})
		})
	}
}
