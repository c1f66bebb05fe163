package web

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

const (
	// window is how many calls of a stream are sent before their results arrive. Half of them share a sync of the
	// journal, while the server executes the other half.
	window = 256
	// lineBuffer is the size of the read buffer, and maxLine the maximum size of a line.
	lineBuffer = 64 << 10
	maxLine    = 1 << 20
	// maxPipelined is the size of params above which a line is executed by itself. A connection would need several copies of them.
	maxPipelined = 1 << 20
	// maxAnswers is the size at which buffered results are flushed.
	maxAnswers = 64 << 10
	// pause is how long a client may leave results unread.
	pause = 5 * time.Minute

	// halfDuplexHeader asks for the results to be held until the request has ended. nginx stops sending
	// a request when the response begins. maxHeld is how many bytes are held.
	halfDuplexHeader = "X-Jubatus-Half-Duplex"
	maxHeld          = 64 << 20
)

// stream makes a call for each line of the request's body and writes a line with
// its result. The calls are executed in order, while more lines arrive. If the
// client does not read the results, no more lines are read.
type stream struct {
	target
	*input
	pool       *rpc.Pool
	sent       chan sentLine
	halfDuplex bool
	execute    func(ctx context.Context, params []byte) ([]byte, error) // makes a call without the pool

	lines   *budget.Account // accounts for the memory of request lines
	reading atomic.Bool     // whether a line is being read
	results *budget.Budget
}

// sentLine is the call for a line, or an error.
type sentLine struct {
	call *rpc.Pending
	err  error

	// A large line has params instead of a call. It is executed when all earlier ones have been answered.
	params   []byte
	executed chan struct{} // closed when the large line has been executed
}

func (s *site) stream(w http.ResponseWriter, r *http.Request, t target, compressed bool) {
	st := &stream{
		target: t, input: newInput(w, r), sent: make(chan sentLine, window),
		pool:    rpc.NewPool(rpc.PoolOptions{Client: s.client(r), Expire: 24 * time.Hour}),
		results: s.server.Memory(), halfDuplex: r.Header.Get(halfDuplexHeader) != "",
	}
	st.execute = func(ctx context.Context, params []byte) ([]byte, error) { return s.execute(ctx, r, t.Name, params) }
	st.lines = st.results.Account(st.reading.Load, st.interrupt)
	defer st.pool.Close()
	if err := st.ctrl.EnableFullDuplex(); err != nil {
		fail(w, explain(err, t.Name))
		return
	}
	defer st.finish()
	lifetime, release := s.lifetime(r)
	defer release()

	h := w.Header()
	h.Set("Content-Type", "application/x-ndjson")
	h.Set("Cache-Control", "no-store")
	// The request's own context also ends when reading is interrupted, but the
	// results of the calls sent before are still needed.
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer close(st.sent)
		defer st.lines.Close()
		from := io.Reader(&pausing{st, ctx, lifetime})
		if compressed {
			from = &gunzip{from: from}
		}
		st.send(ctx, from)
	}()
	defer context.AfterFunc(lifetime, st.interrupt)()
	answered := st.receive(ctx)
	cancel()
	if !answered {
		st.interrupt() // the sender may be waiting for a line
	}
	<-done
	for l := range st.sent { // empty unless the client has disconnected
		l.drop(ctx)
	}
	if ended, failed := st.state(); !ended && !failed { // a line was refused
		st.discard(lifetime)
	}
	limitWriting(w, 0) // for the end of the response
}

// drop releases a result that is not needed. The context has ended.
func (l sentLine) drop(ctx context.Context) {
	if l.call != nil {
		l.call.Wait(ctx) //nolint:errcheck // likewise
	}
}

// send sends a call for each line.
func (s *stream) send(ctx context.Context, from io.Reader) {
	if err := s.lines.Acquire(ctx, lineBuffer); err != nil {
		s.queue(ctx, sentLine{err: err})
		return
	}
	in := bufio.NewReaderSize(from, lineBuffer)
	for {
		line, err := s.readLine(ctx, in)
		if err != nil && !errors.Is(err, io.EOF) {
			s.queue(ctx, sentLine{err: err})
			return
		}
		if len(bytes.TrimSpace(line)) > 0 || err == nil && len(s.Args) == 0 {
			if !s.start(ctx, line) {
				return
			}
		}
		if err != nil {
			return
		}
		if len(line) > lineBuffer {
			s.lines.Add(-maxLine)
		}
	}
}

// start begins the call for a line, and reports whether further ones are wanted.
func (s *stream) start(ctx context.Context, line []byte) bool {
	reserved := 0
	release := func() {
		if reserved > 0 {
			s.lines.Add(-reserved)
			reserved = 0
		}
	}
	defer release()
	params, err := jsonwire.AppendArgsWithin(s.appendHead(nil), s.Method, line, func(n int) error {
		err := s.lines.Acquire(ctx, n)
		if err == nil {
			reserved += n
		}
		return err
	})
	if err != nil {
		release()
		return s.queue(ctx, sentLine{err: explain(err, s.Name)}) // explain now: err refers to the reused line buffer
	}

	if params = s.appendTail(params); len(params) > maxPipelined {
		s.lines.Add(len(params) - reserved)
		reserved = len(params)
		return s.await(ctx, sentLine{params: params, executed: make(chan struct{})})
	}
	call, err := s.pool.Send("", 0, s.Name, params)
	release() // the client has a copy
	return s.queue(ctx, sentLine{call: call, err: err})
}

// await is like queue for a large line, and returns when the line has been executed.
func (s *stream) await(ctx context.Context, l sentLine) bool {
	if !s.queue(ctx, l) {
		return false
	}
	select {
	case <-l.executed:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *stream) queue(ctx context.Context, l sentLine) bool {
	select {
	case s.sent <- l:
		return true
	case <-ctx.Done():
		l.drop(ctx)
		return false
	}
}

// receive writes the results in the order of the lines. It reports whether all were written.
func (s *stream) receive(ctx context.Context) bool {
	var out []byte
	held := 0
	hold := func(n int) {
		if n != held {
			s.results.Add(n - held)
			held = n
		}
	}
	defer hold(0)
	for l := range s.sent {
		answer, err := s.answer(ctx, l)
		if err != nil {
			answer = explain(err, s.Name).encode()
		}
		out = append(append(out, answer...), '\n')
		hold(cap(out))
		if s.halfDuplex && len(out) > min(maxHeld, s.results.MaxReply()) {
			s.write(append(append(out, errHeld.encode()...), '\n'))
			return false
		}
		if s.halfDuplex || len(s.sent) > 0 && len(out) < maxAnswers {
			continue
		}
		if !s.write(out) {
			return false
		}
		if out = out[:0]; cap(out) > 4*maxAnswers {
			out = nil
		}
	}
	return len(out) == 0 || s.write(out)
}

var errHeld = &callError{Code: "too_large", Message: fmt.Sprintf("the results are too large to be held for a reverse proxy: send fewer lines at once. "+
	"Up to %d further lines may have been executed", window+2)}

// write sends results, and reports whether the client has taken them.
func (s *stream) write(results []byte) bool {
	s.ctrl.SetWriteDeadline(time.Now().Add(pause)) //nolint:errcheck // EnableFullDuplex worked as well
	_, err := s.w.Write(results)
	return err == nil && s.ctrl.Flush() == nil
}

func (s *stream) answer(ctx context.Context, l sentLine) ([]byte, error) {
	result, err := s.result(ctx, l)
	if err != nil {
		return nil, err
	}
	text, err := jsonwire.AppendResult(nil, s.Result.Type, result)
	if err == nil {
		err = s.results.Reply(len(text))
	}
	return text, err
}

// result waits for the result of a line, and returns it as MessagePack.
func (s *stream) result(ctx context.Context, l sentLine) ([]byte, error) {
	switch {
	case l.err != nil:
		return nil, l.err
	case l.call != nil:
		return l.call.Wait(ctx)
	}
	defer close(l.executed)
	return s.execute(ctx, l.params)
}

// readLine returns the next line, with the error that ended it. If it is longer than
// lineBuffer, it has memory of maxLine bytes.
func (s *stream) readLine(ctx context.Context, in *bufio.Reader) ([]byte, error) {
	line, err := in.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		return line, err
	}
	if err := s.lines.Acquire(ctx, maxLine); err != nil {
		return nil, err
	}
	long := bytes.Clone(line)
	for errors.Is(err, bufio.ErrBufferFull) {
		if len(long) > maxLine {
			return nil, &callError{status: http.StatusRequestEntityTooLarge, Code: "too_large", Message: "a line may have 1 MiB; divide its rows among several lines"}
		}
		line, err = in.ReadSlice('\n')
		long = append(long, line...)
	}
	return long, err
}

// pausing reads from a client that may pause for any time, unless the request's lifetime ends or
// the server needs the memory. TCP's keepalives end the connection of a client that is gone.
type pausing struct {
	*stream
	ctx      context.Context // ends when no more results can be written
	lifetime context.Context // ends when the server stops or the token becomes invalid
}

// ended returns the error for the first line after the end of the request's lifetime.
func (p *pausing) ended() error {
	const consequence = "; this line and those after it have not been executed"
	if lostAccess(p.lifetime) {
		return &callError{status: http.StatusUnauthorized, Code: "unauthorized", Message: rpc.ErrToken.Error() + consequence}
	}
	return &callError{status: http.StatusServiceUnavailable, Code: "unavailable", Message: "the server is stopping" + consequence}
}

// Read implements io.Reader.
func (p *pausing) Read(b []byte) (int, error) {
	if err := p.ctrl.SetReadDeadline(time.Time{}); err != nil {
		return 0, err
	}
	p.reading.Store(true)
	defer p.reading.Store(false)
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	if p.lifetime.Err() != nil {
		return 0, p.ended()
	}
	if p.lines.Refused() {
		return 0, p.lines.Refusal()
	}
	n, err := p.input.Read(b)
	if err != nil && p.lines.Refused() {
		return n, p.lines.Refusal()
	}
	if err != nil && p.lifetime.Err() != nil && !errors.Is(err, io.EOF) {
		return n, p.ended()
	}
	return n, err
}
