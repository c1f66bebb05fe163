package call

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	// window is the maximum number of calls that wait for their results.
	window      = 256
	reportEvery = 5 * time.Second
)

// stream makes one call for each line of its input, and prints one line for each call.
type stream struct {
	request
	client   rpc.ClientOptions
	retry    time.Duration  // how long to retry a call that was not executed
	signals  chan os.Signal // the first signal ends the input, and the second ends the process
	in       io.Reader
	out      io.Writer
	diag     io.Writer
	gateways *gateways.Client
	pipeline *gateways.Pipeline
	query    bool            // whether the method only reads
	stopped  context.Context // canceled when a signal arrives
	pending  []*line         // sent and not printed, in order
	retrying bool            // whether a pending line was retried, so that new lines wait for all pending ones
	large    int             // how many pending lines are large updates
	width    int             // the limit for large; 0 while it is unknown, which allows one
	absent   error           // why the stream has given up, or nil

	calls, failed, unknown int
	started, reported      time.Time
}

// run returns after all lines, after a signal, or when the server has been away for too long.
func (s *stream) run(ctx context.Context) error {
	s.gateways = gateways.New(gateways.Split(s.addr), s.client, connect.IdleLimit)
	defer s.gateways.Close()
	s.pipeline = s.gateways.Pipeline()
	s.query = s.readsOnly()

	var stop context.CancelFunc
	s.stopped, stop = context.WithCancel(ctx)
	var received os.Signal
	var watching sync.WaitGroup
	watching.Go(func() {
		select {
		case received = <-s.signals:
			signal.Stop(s.signals)
			stop()
		case <-s.stopped.Done():
		}
	})
	in := newLines(s.stopped, s.in, s.request)
	err := s.execute(ctx, in, stop)
	stop()
	watching.Wait()
	switch number, _ := received.(syscall.Signal); {
	case err != nil:
		return fail(err, outcome.ExitNoAnswer)
	case in.err != nil:
		return fail(in.err, outcome.ExitUsage)
	case s.absent != nil:
		return fail(fmt.Errorf("%s: %w; input after line %d was not read", s.addr, s.absent, in.count), outcome.ExitNoAnswer)
	case s.unknown > 0:
		return fail(fmt.Errorf("%d of %d calls got no response, and may have been executed", s.unknown, s.calls), outcome.ExitNoAnswer)
	case s.failed > 0:
		return fail(fmt.Errorf("%d of %d calls failed", s.failed, s.calls), outcome.ExitRemote)
	case received != nil:
		return fail(fmt.Errorf("%v after line %d", received, in.count), 128+int(number))
	}
	return nil
}

// execute sends the lines and prints their results in order. It only fails if it cannot print.
func (s *stream) execute(ctx context.Context, in *lines, stopReading func()) error {
	out := bufio.NewWriter(s.out)
	s.started = time.Now()
	s.reported = s.started
	for s.fill(ctx, in.ready); len(s.pending) > 0; s.fill(ctx, in.ready) {
		l := s.pending[0]
		s.pending[0] = nil
		s.pending = s.pending[1:]
		if l.large {
			s.large--
		}
		text := s.result(ctx, l, out)
		in.release(l)
		if s.absent != nil {
			stopReading()
		}
		_, err := fmt.Fprintln(out, text)
		if err == nil && len(s.pending) == 0 {
			err = out.Flush()
		}
		if err != nil {
			stopReading()
			for _, l := range s.pending {
				in.release(l)
			}
			for l := range in.ready {
				in.release(l)
			}
			return fmt.Errorf("print result: %w", err)
		}
		s.calls++
		if s.calls%64 == 0 && time.Since(s.reported) >= reportEvery {
			s.printRate()
		}
	}
	if time.Since(s.started) >= reportEvery {
		s.printRate()
	}
	return nil
}

// fill sends the lines that are ready. It waits for one only if no call is pending.
func (s *stream) fill(ctx context.Context, ready <-chan *line) {
	if len(s.pending) == 0 {
		s.retrying = false
	}
	for s.hasRoom() && (len(s.pending) == 0 || len(ready) > 0) {
		l, ok := <-ready
		if !ok {
			return
		}
		// A server that is short of memory refuses large requests first. Later updates must not overtake one.
		l.large = len(l.params) > budget.Small/2 && !s.query
		if l.large {
			s.large++
			s.width = s.largeCalls(ctx)
		}
		if l.invalid == nil {
			s.send(ctx, l)
		}
		s.pending = append(s.pending, l)
	}
}

// hasRoom reports whether another line may be sent before the pending ones have their results.
func (s *stream) hasRoom() bool {
	if s.retrying || s.pipeline.Draining() {
		return false
	}
	return len(s.pending) < window && (s.large == 0 || s.large < s.width)
}

// largeCalls returns how many large updates may be pending. A proxy spreads the calls of the original's methods
// over its servers, each of which then gets one to work on and another that waits. It returns 0 if the status is
// not available, for example while the proxy starts. The next large update then asks again.
func (s *stream) largeCalls(ctx context.Context) int {
	if s.width > 0 || !s.spreads() {
		return max(s.width, 1)
	}
	status, err := s.gateways.Call(ctx, "get_status", s.envelope(nil, 0), true)
	if err != nil {
		return 0
	}
	r := mpack.NewReader(status)
	if servers := mpack.Decode(&r).Map(); servers > 1 {
		return 2 * servers
	}
	return 1
}

func (s *stream) send(ctx context.Context, l *line) {
	if s.absent != nil {
		l.receive = func() ([]byte, error) { return nil, s.absent }
		return
	}
	l.receive = s.pipeline.Send(ctx, s.method, l.params, s.query)
}

// result returns the output for a line.
func (s *stream) result(ctx context.Context, l *line, out *bufio.Writer) string {
	code, err := "bad_argument", l.invalid
	if err == nil {
		var result []byte
		var text string
		if result, err = s.await(ctx, l, out); err == nil {
			if text, err = render(result); err == nil {
				return text
			}
		}
		code = string(codeOf(err))
	}
	s.failed++
	if code == string(unknown) {
		s.unknown++
	}
	message := connect.Explain(err).Error()
	if s.absent == nil { // otherwise all remaining lines have that error
		fmt.Fprintf(s.diag, "jubatus call: line %d: %s\n", l.number, activity.Visible(message, maxError))
	}
	text, _ := json.Marshal(map[string]any{"error": map[string]any{"code": code, "message": message, "line": l.number}}) // never fails
	return activity.VisibleJSON(string(text))
}

// await returns the result of a call, which it retries while that is safe and may help.
func (s *stream) await(ctx context.Context, l *line, out *bufio.Writer) (result []byte, err error) {
	var began time.Time
	pauses := retry.Pauses()
	for {
		pause := pauses.Next()
		result, err = l.receive()
		if err == nil || s.absent != nil || !s.retryable(err) {
			return result, err
		}
		if began.IsZero() {
			began = time.Now()
			if s.retrying { // the cause of the failure may have ended while the previous line was retried
				s.send(ctx, l)
				continue
			}
			_ = out.Flush() // the next write returns its error
			fmt.Fprintf(s.diag, "jubatus call: line %d: %s: %s; trying again for %v\n", l.number, s.addr, activity.Visible(err.Error(), maxError), s.retry)
		}
		s.retrying = true
		if time.Since(began) >= s.retry || s.stopped.Err() != nil {
			s.absent = err
			s.pipeline.StopRetrying()
			return nil, err
		}
		wait.Sleep(s.stopped, pause)
		s.send(ctx, l)
	}
}

// retryable reports whether a failed call may succeed later, without being applied twice.
func (s *stream) retryable(err error) bool {
	return outcome.Of(err).Retryable(s.readsOnly() && !errors.Is(err, rpc.ErrTimeout))
}

func (s *stream) printRate() {
	s.reported = time.Now()
	rate := float64(s.calls) / time.Since(s.started).Seconds()
	fmt.Fprintf(progress.TerminalOnly(s.diag), "jubatus call: %d calls, %.0f per second\n", s.calls, rate)
}
