package proxy

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/connecting"
	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// serves makes a server report a recommender's name as its own, and answer all other calls with true.
func (s *server) serves(name string) {
	s.does(func(method string, _ []byte) ([]byte, error) {
		if method == "get_status" {
			return wire.AppendStatus(nil, s.id.String(), map[string]string{"type": "recommender", "name": name}), nil
		}
		return []byte{0xc3}, nil
	})
}

// A gateway serves a model that it has never served when the coordination service stops, and after
// its own restart. It is ready only while it can.
func TestGatewayWithoutCoordination(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		file, log := filepath.Join(t.TempDir(), "routes.json"), slog.New(slog.DiscardHandler)
		gateway := func(c coord.Coordinator) (*Proxy, *rpc.Client) {
			view := coord.NewView(c, log)
			t.Cleanup(view.Close)
			p := New(Options{View: &routes.Table{View: view, Coordinator: c, File: file, Log: log}, Coordinator: c, Dial: nettest.Dialer(t)})
			return p, nettest.Client(t, start(t, p))
		}
		check := func(when string, p *Proxy, c *rpc.Client, want bool) {
			t.Helper()
			_, err := c.CallArgs(t.Context(), "decode_row", "rows", "r")
			if ready := p.checkReady(); (err == nil) != want || (ready == nil) != want {
				t.Errorf("%s: the call's error is %v, and that of readiness %v", when, err, ready)
			}
		}
		s := newServer(t, "recommender")
		s.serves("rows")
		tree := coordtest.NewFake()
		session := tree.Open()
		defer session.Close()
		err := errors.Join(coord.Prepare(t.Context(), session, "recommender", "rows"), coord.CreateDirs(t.Context(), session,
			coord.ConfigPath("recommender", "rows"), coord.ActivesPath("recommender", "rows"), coord.ActivePath("recommender", "rows", s.id),
			coord.RingPath("recommender", "rows")))
		if err == nil {
			_, err = session.Create(t.Context(), coord.RingPath("recommender", "rows")+"/"+coord.VirtualNodes(s.id)[0], []byte(s.id.String()), coord.Persistent)
		}
		if err != nil {
			t.Fatal(err)
		}
		p, c := gateway(session)
		time.Sleep(time.Second)
		tree.Stop()
		check("at once", p, c, true)
		time.Sleep(time.Minute)
		check("without a session", p, c, true)

		later := connecting.New()
		p, c = gateway(later)
		time.Sleep(3 * time.Second)
		check("after a restart", p, c, true)
		if _, err := c.CallArgs(t.Context(), "get_config", "new"); err == nil || !strings.HasPrefix(err.Error(), service.NotReady) {
			t.Errorf("a model that may have been created meanwhile: %v", err)
		}
		thaw := s.accept.freeze()
		time.Sleep(5 * time.Second)
		check("cut off", p, c, false)
		thaw()
		s.serves("other")
		time.Sleep(5 * time.Second)
		if _, err := c.CallArgs(t.Context(), "decode_row", "rows", "r"); err == nil {
			t.Error("the server of another model has answered")
		}
		s.serves("rows")
		tree.Start()
		later.Attach(session)
		time.Sleep(time.Minute)
		check("with a session again", p, c, true)
	})
}

// slowView takes a second for its first reading of the active servers.
type slowView struct {
	View
	read atomic.Bool
}

func (v *slowView) Nodes(ctx context.Context, path string) ([]coord.Identity, error) {
	if !v.read.Swap(true) {
		time.Sleep(time.Second)
	}
	return v.View.Nodes(ctx, path)
}

// The gateway of a new machine does not deny that a model has servers while it reads them.
func TestGatewayReadsItsFirstRoutes(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s, session, later, log := newServer(t, "recommender"), coordtest.NewFake().Open(), connecting.New(), slog.New(slog.DiscardHandler)
		defer session.Close()
		s.serves("rows")
		err := errors.Join(coord.Prepare(t.Context(), session, "recommender", "rows"), coord.CreateDirs(t.Context(), session,
			coord.ConfigPath("recommender", "rows"), coord.ActivesPath("recommender", "rows"), coord.ActivePath("recommender", "rows", s.id)))
		if err != nil {
			t.Fatal(err)
		}
		view := coord.NewView(later, log)
		defer view.Close()
		p := New(Options{View: &slowView{View: view}, Coordinator: later, Dial: nettest.Dialer(t), Log: log})
		c := nettest.Client(t, start(t, p))
		time.Sleep(time.Second)
		later.Attach(session)
		for range 20 {
			time.Sleep(70 * time.Millisecond)
			if _, err = c.CallArgs(t.Context(), "get_config", "rows"); err != nil && !strings.HasPrefix(err.Error(), service.NotReady) {
				t.Fatal(err)
			}
		}
		if err != nil {
			t.Error(err)
		}
	})
}

// An update that a server may have executed is not reported as refused.
func TestUnknownOutcomes(t *testing.T) {
	p, c, servers, _ := setup(t, "burst", 2)
	unknown := func(when string, want bool) {
		t.Helper()
		if _, err := c.CallArgs(t.Context(), "add_documents", "c", []any{}); err == nil || (outcome.Of(err).Effect == outcome.UnknownEffect) != want {
			t.Errorf("%s: %v", when, err)
		}
	}
	servers[0].refuses(errors.New(service.NotReady))
	unknown("one of two servers refuses", true)
	servers[1].refuses(errors.New("no"))
	unknown("both refuse", false)
	servers[1].does(func(string, []byte) ([]byte, error) { servers[1].accept.reset(); return nil, nil })
	unknown("a connection is reset", true)

	through := client.Dial(p.id.Load().Addr())
	defer through.Close()
	var remote *rpc.RemoteError
	if _, err := through.Burst("c").AddDocuments(t.Context()); !errors.Is(err, rpc.ErrClosed) || !errors.As(err, &remote) {
		t.Errorf("the Go client returns %v", err)
	}
}
