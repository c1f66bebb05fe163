package mix

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sink is a server that needs hardly any memory: all sinks send the same diff, and forget what
// they receive.
type sink struct {
	diff  []byte // as in the result of get_diff
	parts bool   // whether it has the methods for parts
	calls int    // after which it stops; 0 means never

	// collects says whether it collects the garbage of the process before each transfer. On a busy
	// machine, the collector otherwise falls behind, and its backlog counts as the master's memory.
	collects bool

	sent     map[uint64]int // by id of the transfer
	received *atomic.Int64  // bytes of results of MIXes
}

// sinkPart is the size of the parts that sinks send.
const sinkPart = 100 << 10

// listen answers calls until the test ends.
func (s *sink) listen(t *testing.T, c coord.Coordinator) {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	id := coord.Identity{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port}
	if _, err := c.Create(t.Context(), coord.NodePath("t", "n", id), nil, coord.Ephemeral); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for { // the master uses one connection at a time
			nc, err := l.Accept()
			if err != nil {
				return
			}
			for r := bufio.NewReader(nc); s.calls != 1 && s.answer(nc, r); {
				s.calls--
			}
			nc.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-ended
	})
}

// answer answers one call. It returns false when there are no more.
func (s *sink) answer(w io.Writer, r *bufio.Reader) bool {
	request, ok := object(r).([]any)
	if !ok {
		return false
	}
	reply := mpack.AppendUint([]byte{0x94, 1}, request[1].(uint64))
	args := request[3].([]any)
	method := request[2].(string)

	isWhole := method == "get_diff" || method == "put_diff"
	startsParts := len(args) > 1 && args[1] == "get_diff"
	if s.collects && (isWhole || startsParts) {
		runtime.GC()
	}

	switch {
	case s.parts && method == "get_part":
		reply = s.part(append(reply, 0xc0), args[0].(uint64), int(args[1].(uint64)))
	case s.parts && args[1] == "get_diff":
		s.sent[args[0].(uint64)] = 0
		reply = s.part(append(reply, 0xc0), args[0].(uint64), sinkPart)
	case s.parts:
		n := length(args[4])
		s.received.Add(int64(n))
		reply = append(reply, 0xc0, 0xc0)
		if args[3].(uint64)+uint64(n) == args[2].(uint64) {
			reply = append(reply[:len(reply)-1], 0x92, 0, 0xa0)
		}
	case method == "get_diff":
		w.Write(mpack.AppendRawHeader(append(reply, 0xc0), len(s.diff)))
		reply = s.diff
	case method == "put_diff":
		s.received.Add(int64(length(args[0])))
		reply = append(reply, 0xc0, 0)
	default:
		reply = append(reply, 1, 0xc0)
	}
	_, err := w.Write(reply)
	return err == nil
}

// part appends the next part of the diff, with at most size bytes. A master asks for none while the server awaits its turn.
func (s *sink) part(b []byte, id uint64, size int) []byte {
	from := s.sent[id]
	to := min(from+min(size, sinkPart), len(s.diff))
	s.sent[id] = to
	return mpack.AppendRaw(mpack.AppendUint(append(b, 0x92), uint64(len(s.diff))), s.diff[from:to])
}

// length returns the length of a raw that object has read.
func length(raw any) int {
	if s, ok := raw.(string); ok {
		return len(s)
	}
	return raw.(int)
}

// object reads a value. Of a raw, it keeps only the length if it is long.
func object(r *bufio.Reader) any {
	c, err := r.ReadByte()
	n := uint64(c)
	more := map[byte]int{0xcc: 1, 0xcd: 2, 0xce: 4, 0xcf: 8, 0xda: 2, 0xdb: 4, 0xdc: 2}[c]
	if more > 0 {
		var b [8]byte
		_, err = io.ReadFull(r, b[8-more:])
		n = binary.BigEndian.Uint64(b[:])
	}
	switch {
	case err != nil || c == 0xc0:
		return nil
	case c == 0xc2 || c == 0xc3:
		return c == 0xc3
	case c < 0x80 || c >= 0xcc && c <= 0xcf:
		return n
	case c < 0xa0 || c == 0xdc:
		if c != 0xdc {
			n &= 0xf
		}
		if c < 0x90 { // a map
			n *= 2
		}
		list := make([]any, n)
		for i := range list {
			list[i] = object(r)
		}
		return list
	}
	if c < 0xc0 {
		n &= 0x1f
	}
	if n < 100 {
		b := make([]byte, n)
		io.ReadFull(r, b)
		return string(b)
	}
	io.CopyN(io.Discard, r, int64(n))
	return int(n)
}

// A server that stops in the middle of a transfer does not keep the others from mixing.
func TestNodeStopsDuringMix(t *testing.T) {
	diff := mpack.AppendMapHeader([]byte{0x91}, 30_000)
	for i := range 30_000 {
		diff = mpack.AppendUint(mpack.AppendRaw(diff, fmt.Sprintf("label %d of a node that stops", i)), 1)
	}
	// It sends a diff in 11 parts and receives the result in as many.
	for _, calls := range []int{1, 2, 6, 11, 12, 13, 18} {
		t.Run(fmt.Sprint(calls), func(t *testing.T) {
			t.Parallel()
			service := coordtest.NewFake()
			b := &brittle{Counts: shared.NewCounts()}
			master := brittleNode{startServing(t, service, LinearMixer, b, sinkPart, direct), b}
			other := startBrittle(t, service, LinearMixer)
			s := &sink{diff: diff, parts: true, calls: calls + 1, sent: map[uint64]int{}, received: new(atomic.Int64)}
			s.listen(t, master.Coordinator)
			other.learn(t, "label")
			master.mix(t)
			if !master.has("label") || !other.has("label") {
				t.Error("the result is missing")
			}
			if got, want := master.has("label 0 of a node that stops"), calls >= 11; got != want {
				t.Errorf("the model has the diff: %v, want %v", got, want)
			}
		})
	}
}

// latest is a mixable whose fold returns the latest diff.
type latest struct{ engine.Mixable }

type latestFold struct{ diff []byte }

func (latest) NewFold() engine.Fold          { return &latestFold{} }
func (latest) Diff(b []byte) []byte          { return mpack.AppendRaw(b, "") }
func (latest) Version() uint64               { return 0 }
func (f *latestFold) Append(b []byte) []byte { return mpack.AppendRaw(b, f.diff) }

func (latest) Put(r *mpack.Reader) (bool, error) { return true, r.Skip() }

func (f *latestFold) Add(r *mpack.Reader) error {
	diff, err := r.Raw()
	if len(diff) > 0 {
		f.diff = append(f.diff[:0], diff...)
	}
	return err
}

// The memory of the master does not depend on the number of servers.
func TestMasterMemory(t *testing.T) {
	need.CI(t)
	const nodes, size = 20, 4 << 20
	defer debug.SetGCPercent(debug.SetGCPercent(10)) // so that there is little garbage
	for name, parts := range map[string]bool{"parts": true, "original": false} {
		t.Run(name, func(t *testing.T) {
			service := coordtest.NewFake()
			master := startServing(t, service, LinearMixer, mixes{parts: []engine.Mixable{latest{}}}, sinkPart, direct)
			diff := mpack.AppendRaw([]byte{0x91}, make([]byte, size))
			var received atomic.Int64
			for range nodes {
				s := &sink{diff: diff, parts: parts, collects: true, sent: map[uint64]int{}, received: &received}
				s.listen(t, master.Coordinator)
			}
			runtime.GC()
			before := heap()
			stop, most := make(chan struct{}), make(chan uint64)
			go func() {
				peak := before
				for {
					select {
					case <-stop:
						most <- peak
						return
					case <-time.After(time.Millisecond):
						peak = max(peak, heap())
					}
				}
			}()
			master.mix(t)
			close(stop)
			used := (<-most - before) / size
			t.Logf("the master used %d times the size of a diff", used)
			if used > 12 {
				t.Errorf("the master used %d times the size of a diff", used)
			}
			if got := received.Load(); got < nodes*size {
				t.Errorf("the nodes received %d bytes", got)
			}
		})
	}
}

// heap returns the size of the heap, with garbage.
func heap() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}
