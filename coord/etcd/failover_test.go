package etcd

import (
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// relay forwards connections to an address until it is frozen. Then it accepts
// connections and data but delivers nothing, like a network that has failed.
type relay struct {
	net.Listener
	to string

	mu     sync.Mutex
	frozen bool
	conns  []net.Conn
	wg     sync.WaitGroup
}

func startRelay(t testing.TB, to string) *relay {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &relay{Listener: l, to: to}
	r.wg.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				in.Close()
				continue
			}
			r.mu.Lock()
			r.conns = append(r.conns, in, out)
			r.mu.Unlock()
			r.wg.Go(func() { r.copy(in, out) })
			r.wg.Go(func() { r.copy(out, in) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		r.mu.Lock()
		for _, c := range r.conns {
			c.Close()
		}
		r.mu.Unlock()
		r.wg.Wait()
	})
	return r
}

func (r *relay) copy(to, from net.Conn) {
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		r.mu.Lock()
		frozen := r.frozen
		r.mu.Unlock()
		if frozen {
			_, _ = io.Copy(io.Discard, from)
			return
		}
		if _, werr := to.Write(buf[:n]); err != nil || werr != nil {
			to.Close()
			from.Close()
			return
		}
	}
}

func (r *relay) freeze() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.frozen = true
}

// TestCutOff: when the endpoint in use does not answer any more, calls, watches
// and the session continue with another one.
func TestCutOff(t *testing.T) {
	need.Long(t)
	t.Parallel()
	cutOff(t)
}

func BenchmarkGoalCutOff(b *testing.B) { cutOff(b) }

func cutOff(t testing.TB) {
	m := startMember(t)
	r := startRelay(t, m.client)
	near := r.Addr().String()
	c, err := Open(t.Context(), Config{
		Endpoints: []string{m.client, near}, Local: near, SessionTimeout: poll.Limit, Logger: quiet(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if c.Endpoint() != near {
		t.Fatalf("endpoint %s", c.Endpoint())
	}
	if _, err := c.Create(t.Context(), "/e", nil, coord.Ephemeral); err != nil {
		t.Fatal(err)
	}
	session := c.Session()
	watch := c.Watch(t.Context(), "/e")
	<-watch
	poll.Until(t, "watch set up", func() bool {
		select {
		case <-watch:
			return true
		default:
			return false
		}
	})

	r.freeze()
	began := time.Now()
	if _, err := c.Get(t.Context(), "/e"); err != nil {
		t.Error(err)
	}
	goal.Time(t, "a call to etcd whose endpoint stops answering", time.Since(began), firstAttempt+time.Second)
	if c.Endpoint() != m.client {
		t.Errorf("endpoint %s", c.Endpoint())
	}
	other := open(t, 0, m.client)
	for len(watch) > 0 {
		<-watch
	}
	if _, err := other.Set(t.Context(), "/e", []byte("x")); err != nil {
		t.Fatal(err)
	}
	select {
	case <-watch:
	case <-time.After(poll.Limit):
		t.Error("no notification by the watch")
	}
	due := time.Now()
	c.session.checkSoon()
	poll.Until(t, "the next keepalive is answered", func() bool {
		c.session.mu.Lock()
		defer c.session.mu.Unlock()
		return !c.session.confirmed.Before(due)
	})
	if s := c.Session(); !s.Valid || s.ID != session.ID {
		t.Errorf("session %+v", s)
	}
}

// TestIdleCutOff: without calls in progress, the session's keepalives detect
// early enough that the endpoint does not answer.
func TestIdleCutOff(t *testing.T) {
	need.Long(t)
	t.Parallel()
	m := startMember(t)
	r := startRelay(t, m.client)
	near := r.Addr().String()
	c, err := Open(t.Context(), Config{
		Endpoints: []string{m.client, near}, Local: near, SessionTimeout: 10 * time.Second, Logger: quiet(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	r.freeze()
	poll.Until(t, "leaving the endpoint", func() bool {
		if !c.Session().Valid {
			t.Fatal("session not valid")
		}
		return c.Endpoint() == m.client
	})
}

func BenchmarkGet(b *testing.B) {
	c := benchClient(b)
	for b.Loop() {
		if _, err := c.Get(b.Context(), "/n"); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkSet(b *testing.B) {
	c := benchClient(b)
	for b.Loop() {
		if _, err := c.Set(b.Context(), "/n", []byte("dummy\x00")); err != nil {
			b.Fatal(err)
		}
	}
}

func benchClient(b *testing.B) *Client {
	m := startMember(b)
	c, err := Open(b.Context(), Config{Endpoints: []string{m.client}, Logger: quiet()})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { c.Close() })
	if _, err := c.Create(b.Context(), "/n", []byte("x"), coord.Persistent); err != nil {
		b.Fatal(err)
	}
	return c
}
