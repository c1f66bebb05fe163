package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
)

// attacks contains data from broken or malicious peers. ends reports whether
// the server must close the connection at once, because no further byte could
// make it a valid request.
var attacks = []struct {
	name string
	ends bool
	send []byte
}{
	{"text", true, []byte("\r\n\r\n")},
	{"half an HTTP request", false, []byte("POST /v1/train HTTP/1.1\r\nHost: localhost\r\nContent-Length: 30000000\r\n\r\n[")},
	{"nil", true, []byte{0xc0}},
	{"ext", true, []byte{0xc7, 1, 1, 1}},
	{"response", true, []byte{0x94, 1, 1, 0xc0, 0xc0}},
	{"negative id", true, []byte{0x94, 0, 0xff, 0xa1, 'x', 0x90}},
	{"deep", true, append([]byte{0x94, 0, 1, 0xa1, 'x'}, bytes.Repeat([]byte{0x91}, 4096)...)},
	{"huge array", false, []byte{0x94, 0, 1, 0xa5, 't', 'r', 'a', 'i', 'n', 0xdd, 0xff, 0xff, 0xff, 0xff}},
	{"huge map", false, []byte{0x94, 0, 1, 0xa5, 't', 'r', 'a', 'i', 'n', 0xdf, 0xff, 0xff, 0xff, 0xff}},
	{"huge raw", false, []byte{0x94, 0, 1, 0xa5, 't', 'r', 'a', 'i', 'n', 0xdb, 0xff, 0xff, 0xff, 0xff}},
	{"huge method", false, []byte{0x94, 0, 1, 0xdb, 0xff, 0xff, 0xff, 0xff, 'x'}},
	{"half a request", false, []byte{0x94, 0, 1, 0xa5, 't', 'r'}},
	{"never reads", false, bytes.Repeat([]byte("\x94\x00\x01\xaaget_status\x91\xa0"), 6000)},
	{"nothing", false, nil},
}

// Two hundred hostile connections at once cost little memory and do not disturb
// a client that trains and classifies at the same time.
func TestHostileConnections(t *testing.T) {
	t.Parallel()
	hostileConnections(t)
}

func BenchmarkGoalHostileConnections(b *testing.B) { hostileConnections(b) }

func hostileConnections(t testing.TB) {
	const connections = 200
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig, "-t", "0")
	c := s.Dial(t)
	example := []any{"A", []any{[]any{[]any{"k", "v"}}, []any{}, []any{}}}
	train := func() {
		if _, err := c.CallArgs(t.Context(), "train", "", []any{example}); err != nil {
			t.Errorf("a good call beside the hostile ones: %v", err)
		}
	}
	train()
	before := harness.Memory(t, s.Process.Pid)

	errs := make(chan error, connections)
	release := make(chan struct{})
	var sent, ended sync.WaitGroup
	for i := range connections {
		sent.Add(1)
		ended.Go(func() {
			errs <- attack(s.Addr, i, &sent, release)
		})
	}
	sent.Wait()
	slowest := time.Duration(0)
	for range 100 {
		began := time.Now()
		train()
		slowest = max(slowest, time.Since(began))
	}
	during := harness.Memory(t, s.Process.Pid)
	close(release)
	ended.Wait()
	close(errs)
	for err := range errs {
		if err != nil {
			t.Error(err)
		}
	}
	train()
	t.Logf("resident memory %d KiB before, %d KiB with %d hostile connections", before>>10, during>>10, connections)
	if grown := during - before; grown > 64<<20 && !race.Enabled {
		t.Errorf("hostile connections cost %d MiB", grown>>20)
	}
	goal.Time(t, "the slowest call beside 200 hostile connections", slowest, 5*time.Second)
	s.Stop(t)
}

// attack sends one kind of garbage and holds the connection until released.
func attack(addr string, i int, sent *sync.WaitGroup, release <-chan struct{}) error {
	a := attacks[i%len(attacks)]
	done := sync.OnceFunc(sent.Done)
	defer done()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return fmt.Errorf("%s: %w", a.name, err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(2 * harness.Timeout)); err != nil {
		return err
	}
	if a.name == "never reads" {
		// The server should stop reading at some point.
		if err := conn.SetWriteDeadline(time.Now().Add(time.Second)); err != nil {
			return err
		}
	}
	if _, err := conn.Write(a.send); err != nil && !a.ends && !errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("%s: %w", a.name, err)
	}
	if a.ends {
		// There is no answer. Both a reset and an orderly close are fine.
		got, err := io.ReadAll(conn)
		if len(got) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("%s: got % x and %v instead of the end", a.name, got, err)
		}
		return nil
	}
	if a.name == "huge raw" {
		// Memory must depend on what was sent, not on declared sizes.
		if _, err := conn.Write(make([]byte, 1<<16)); err != nil {
			return fmt.Errorf("%s: %w", a.name, err)
		}
	}
	done()
	<-release
	return nil
}

// Requests that arrive byte by byte are served.
func TestSlowRequest(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	conn, err := net.Dial("tcp", s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(harness.Timeout)); err != nil {
		t.Fatal(err)
	}
	for _, b := range []byte{0x94, 0, 7, 0xaa, 'g', 'e', 't', '_', 'l', 'a', 'b', 'e', 'l', 's', 0x91, 0xa0} {
		if _, err := conn.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}
	answer := make([]byte, 5)
	if _, err := io.ReadFull(conn, answer); err != nil || !bytes.Equal(answer, []byte{0x94, 1, 7, 0xc0, 0x80}) {
		t.Errorf("answer % x, error %v", answer, err)
	}
}
