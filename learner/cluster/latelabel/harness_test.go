package latelabel

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// timeout is how long predictions wait for their labels.
const timeout = 10 * time.Second

var discard = slog.New(slog.DiscardHandler)

// server is a serving server of the cluster "m". Its model only notes what it learns.
type node struct {
	*testing.T
	*Service
	label rpc.Handler // the method for clients

	refusal error    // of the model, for all labels
	events  []string // "datum=label" for each lesson, and "commit"
	commit  func()   // is called for each commit of the journal; may be nil
}

// simulate runs a subtest in simulated time.
func simulate(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func newStore() *waiting.Store { return waiting.New("server", time.Now, timeout, false) }

// storeWithDefault returns a store whose default label is "no".
func storeWithDefault() *waiting.Store {
	store := newStore()
	accept := func(out, _, _ []byte) ([]byte, error) { return out, nil }
	store.SetDefault(waiting.Default{Label: mpack.AppendRaw(nil, "no"), Judge: accept})
	return store
}

// newNode returns a standalone server. store is nil if its engine makes no predictions that wait.
func newNode(t *testing.T, store *waiting.Store) *node {
	n := &node{T: t}
	n.Service = New(Server{
		Name: "m", Life: lifecycle.New(), RPC: rpc.NewServer(rpc.Options{}), Log: discard, Handler: unjournaled, Commit: n.commitJournal,
		Ready: func() bool { return true },
	})
	n.Attach(engine.Capabilities{Waiting: store})
	n.label = n.WrapLabel(&service.Method{Name: "label"}, n.learnLabel)
	n.server.RPC.Handle(MethodLearnExpired, n.HandleExpired)
	n.server.Life.Set(lifecycle.State{Phase: lifecycle.Serving})

	t.Cleanup(func() {
		n.server.RPC.Close()
		n.must(n.Close())
	})
	return n
}

// unjournaled passes the arguments after the cluster's name to a handler.
func unjournaled(_ *service.Method, h engine.Handler) rpc.Handler {
	return func(_ context.Context, req *rpc.Request, _ []byte) ([]byte, error) {
		c := engine.Call{Args: mpack.NewReader(req.Params)}
		d := mpack.Decode(&c.Args)
		d.Array()
		d.Skip()

		err := h(&c)
		return c.Out, err
	}
}

func (n *node) commitJournal() error {
	n.events = append(n.events, "commit")
	if n.commit != nil {
		n.commit()
	}
	return nil
}

// learnLabel is the engine's method label.
func (n *node) learnLabel(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if n.refusal != nil {
		return nil, n.refusal
	}

	var cluster, id, label string
	params := mpack.NewReader(req.Params)
	mpack.Decode(&params).Tuple(&cluster, &id, &label)
	e, err := n.store.Take(id)
	if err == nil {
		n.events = append(n.events, string(e.Data)+"="+label)
	}
	return mpack.AppendNil(out), err
}

func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// call calls a handler with texts as its arguments.
func (n *node) call(h rpc.Handler, args ...string) error {
	params := mpack.AppendArrayHeader(nil, len(args))
	for _, arg := range args {
		params = mpack.AppendRaw(params, arg)
	}

	_, err := h(n.Context(), &rpc.Request{Params: params}, nil)
	return err
}

// predict adds a prediction for a datum, and returns its id.
func (n *node) predict(datum string) string { return n.store.Add([]byte(datum), nil) }

// has reports whether a prediction waits on this server.
func (n *node) has(id string) bool {
	_, found := n.store.Peek(id)
	return found
}

func (n *node) expectEvents(want ...string) {
	n.Helper()
	if !slices.Equal(n.events, want) {
		n.Errorf("the events are %q, want %q", n.events, want)
	}
}

// join makes the server the one on the host "self" in a new coordination service, and returns its client.
func (n *node) join() *coordtest.FakeClient {
	client := coordtest.NewFake().Open()
	n.Cleanup(func() { client.Close() })
	n.must(coord.Prepare(n.Context(), client, "classifier", "m"))

	store := manifest.Store{Coordinator: client, Type: "classifier", Name: "m"}
	self := member.New(member.Options{Store: store, Identity: identity("self"), Epochs: true, Log: discard})
	n.server.Cluster = &Cluster{Member: self, Timeout: time.Second, Ready: func() error { return nil }}
	n.server.Cluster.ClockOffset = func(context.Context, string, string) (time.Duration, error) { return 0, nil }
	return client
}

func identity(host string) coord.Identity { return coord.Identity{Host: host, Port: 9199} }
