package rpc

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/poll"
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
		req.Commit()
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
