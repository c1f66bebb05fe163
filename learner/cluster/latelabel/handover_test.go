package latelabel

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// joinActives is like join, and makes the servers on some hosts active.
func (n *node) joinActives(hosts ...string) {
	client := n.join()
	n.must(coord.CreateDirs(n.Context(), client, coord.ActivesPath("classifier", "m")))
	for _, host := range hosts {
		n.must(coord.CreateDirs(n.Context(), client, coord.ActivePath("classifier", "m", identity(host))))
	}
}

// callsReach passes the server's calls to an heir, except that the first ones fail with some errors.
func (n *node) callsReach(heir *node, failures ...error) {
	n.server.Cluster.Call = func(ctx context.Context, _, _ string, params []byte) ([]byte, error) {
		if len(failures) == 0 {
			return heir.HandleInherit(ctx, &rpc.Request{Params: params}, nil)
		}

		err := failures[0]
		failures = failures[1:]
		return nil, err
	}
}

// notSent returns the error of a call whose server refuses the connection.
func notSent(t *testing.T) error {
	refuse := func(context.Context, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	client := rpc.NewClient("heir:9199", rpc.ClientOptions{Dial: refuse})
	defer client.Close()

	_, err := client.Call(t.Context(), MethodInherit, mpack.AppendArrayHeader(nil, 0))
	return err
}

// A leaving server tries another heir only if the first certainly lacks the predictions. It keeps them until an heir has them.
func TestBequeath(t *testing.T) {
	refused := &rpc.RemoteError{Object: mpack.AppendRaw(nil, outcome.LeavingText)}
	for name, test := range map[string]struct {
		actives  []string
		failures []error
		want     error
		moves    bool
	}{
		"the heir accepts":          {[]string{"self", "B"}, nil, nil, true},
		"the first heir refuses":    {[]string{"B", "C"}, []error{refused}, nil, true},
		"the first heir is down":    {[]string{"B", "C"}, []error{notSent(t)}, nil, true},
		"the first answer is lost":  {[]string{"B", "C"}, []error{rpc.ErrTimeout}, rpc.ErrTimeout, false},
		"all heirs refuse":          {[]string{"B", "C"}, []error{refused, refused}, refused, false},
		"no other server is active": {[]string{"self"}, nil, errNoHeir, false},
	} {
		simulate(t, name, func(t *testing.T) {
			n, heir := newNode(t, newStore()), newNode(t, newStore())
			n.joinActives(test.actives...)
			n.callsReach(heir, test.failures...)
			id := n.predict("a")
			n.server.Life.End(lifecycle.Leaving)

			if err := n.Bequeath(t.Context()); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if heir.has(id) != test.moves || n.has(id) == test.moves {
				t.Errorf("the server has the prediction: %t; its heir has it: %t", n.has(id), heir.has(id))
			}
		})
	}
}

// A server that stays in its cluster keeps its predictions.
func TestNoBequestWithoutLeaving(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, newStore())
		n.joinActives("B")
		n.callsReach(newNode(t, newStore()))
		id := n.predict("a")

		n.must(n.Bequeath(t.Context()))
		if !n.has(id) {
			t.Error("the prediction has moved")
		}
	})
}

// The server may still leave the roster, which would declare its state directory useless.
func TestPredictionsAreNotLeftBehind(t *testing.T) {
	simulate(t, "it stops before it serves", func(t *testing.T) {
		n, heir := newNode(t, newStore()), newNode(t, newStore())
		n.joinActives("B")
		n.callsReach(heir)
		id := n.predict("a")
		n.server.Life.Set(lifecycle.State{Phase: lifecycle.Joining})
		n.server.Life.End(lifecycle.Draining)

		n.must(n.Bequeath(t.Context()))
		if !heir.has(id) {
			t.Error("the prediction has not moved")
		}
	})
	simulate(t, "its last MIX has found no other server", func(t *testing.T) {
		n := newNode(t, newStore())
		n.predict("a")
		n.server.Life.End(lifecycle.Draining)

		if n.Bequeath(t.Context()) == nil {
			t.Error("nothing keeps the server from leaving")
		}
	})
}

// Predictions move on request only between ready servers of the clusters that the request names.
func TestHandOver(t *testing.T) {
	for name, test := range map[string]struct {
		args    []string
		prepare func(n, heir *node)
		want    error
	}{
		"a valid request":     {[]string{"m", "m"}, func(_, _ *node) {}, nil},
		"a missing argument":  {[]string{"m"}, func(_, _ *node) {}, rpc.ErrArgument},
		"for another cluster": {[]string{"other", "m"}, func(_, _ *node) {}, lifecycle.ErrMisrouted},
		"the server is not ready": {[]string{"m", "m"}, func(n, _ *node) {
			n.server.Cluster.Ready = func() error { return outcome.NotReady }
		}, outcome.NotReady},
		"the heir is leaving":           {[]string{"m", "m"}, func(_, heir *node) { heir.server.Life.End(lifecycle.Draining) }, lifecycle.ErrLeaving},
		"the heir serves another model": {[]string{"m", "m"}, func(_, heir *node) { heir.server.Name = "other" }, lifecycle.ErrMisrouted},
	} {
		simulate(t, name, func(t *testing.T) {
			n, heir := newNode(t, newStore()), newNode(t, newStore())
			n.joinActives("B")
			n.callsReach(heir)
			id := n.predict("a")
			test.prepare(n, heir)

			if err := n.call(n.HandleHandOver, test.args...); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if moves := test.want == nil; heir.has(id) != moves || n.has(id) == moves {
				t.Errorf("the server has the prediction: %t; its heir has it: %t", n.has(id), heir.has(id))
			}
		})
	}
}

// An heir does not acknowledge a batch that is missing or damaged.
func TestInvalidBatch(t *testing.T) {
	n := newNode(t, newStore())

	if err := n.call(n.HandleInherit, "m"); !errors.Is(err, rpc.ErrArgument) {
		t.Errorf("without a batch: %v", err)
	}
	if err := n.call(n.HandleInherit, "m", "text"); !errors.Is(err, mpack.ErrType) {
		t.Errorf("with a damaged batch: %v", err)
	}
}

// A server without predictions can leave although the coordination service is down.
func TestNothingToBequeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, newStore())
		n.must(n.join().Close())
		n.server.Life.End(lifecycle.Leaving)
		n.must(n.Bequeath(t.Context()))

		id := n.predict("a")
		if err := n.Bequeath(t.Context()); !errors.Is(err, coord.ErrClosed) || !n.has(id) {
			t.Errorf("a prediction is kept: %t, with the error %v", n.has(id), err)
		}
	})
}
