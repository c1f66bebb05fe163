package connecting

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// errOf returns the error among two results.
func errOf[T any](_ T, err error) error { return err }

// calls returns a call of each method of c that needs the service. They succeed in any order if /node exists.
func calls(c *Coordinator) map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"Get":          func(ctx context.Context) error { return errOf(c.Get(ctx, "/node")) },
		"Set":          func(ctx context.Context) error { return errOf(c.Set(ctx, "/node", nil)) },
		"Replace":      func(ctx context.Context) error { return errOf(c.Replace(ctx, "/node", nil, 0)) },
		"Create":       func(ctx context.Context) error { return errOf(c.Create(ctx, "/new", nil, coord.Ephemeral)) },
		"Delete":       func(ctx context.Context) error { return c.Delete(ctx, "/node") },
		"Children":     func(ctx context.Context) error { return errOf(c.Children(ctx, "/node")) },
		"List":         func(ctx context.Context) error { return errOf(c.List(ctx, "/node", nil)) },
		"ReadTrees":    func(ctx context.Context) error { return errOf(c.ReadTrees(ctx, []string{"/node"}, nil)) },
		"CheckSession": c.CheckSession,
	}
}

func create(t *testing.T, c coord.Coordinator, path string, kind coord.Kind) {
	t.Helper()
	if _, err := c.Create(t.Context(), path, nil, kind); err != nil {
		t.Fatalf("creating %s: %v", path, err)
	}
}

func TestCallsWaitForTheClient(t *testing.T) {
	for method := range calls(New()) {
		synctest.Test(t, func(t *testing.T) {
			c := New()
			call := calls(c)[method]
			limited, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := call(limited); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s without a client returned %v, want a timeout", method, err)
			}

			result := make(chan error)
			go func() { result <- call(t.Context()) }()
			synctest.Wait()
			client := coordtest.NewFake().Open()
			create(t, client, "/node", coord.Persistent)
			c.Attach(client)
			if err := <-result; err != nil {
				t.Errorf("%s, which has waited for the client, failed: %v", method, err)
			}
		})
	}
}

func TestSessionBeginsWithTheClient(t *testing.T) {
	c := New()
	if session, endpoint := c.Session(), c.Endpoint(); session != (coord.Session{}) || endpoint != "" {
		t.Errorf("without a client, the session is %+v at %q, want none", session, endpoint)
	}
	if err := New().Close(); err != nil {
		t.Errorf("Close without a client failed: %v", err)
	}

	client := coordtest.NewFake().Open()
	c.Attach(client)
	if session, endpoint := c.Session(), c.Endpoint(); session != client.Session() || endpoint != client.Endpoint() {
		t.Errorf("the session is %+v at %q, want that of the client", session, endpoint)
	}
	if err := c.Close(); err != nil || client.Session().Valid {
		t.Errorf("Close returned %v and left the session %+v, want it ended", err, client.Session())
	}
}

func TestEarlySubscriptionsReceiveLaterChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New()
		nodes, sessions := c.Watch(t.Context(), "/node"), c.SessionChanges(t.Context())
		New().Watch(t.Context(), "/node") // synctest fails if its goroutine outlives the context
		synctest.Wait()

		client := coordtest.NewFake().Open()
		c.Attach(client)
		synctest.Wait()
		wait.Woken(nodes) // a new subscription notifies once
		wait.Woken(sessions)

		create(t, client, "/node", coord.Persistent)
		synctest.Wait()
		if !wait.Woken(nodes) {
			t.Error("the watch has missed the new node")
		}
		client.Expire()
		synctest.Wait()
		if !wait.Woken(sessions) {
			t.Error("the subscription has missed the new session")
		}
	})
}

func TestCanSuspend(t *testing.T) {
	client := coordtest.NewFake().Open()
	for _, tc := range []struct {
		client coord.Coordinator
		want   bool
	}{
		{client, true},
		{struct{ coord.Coordinator }{client}, false}, // hides Expire
	} {
		c := New()
		c.Attach(tc.client)
		if got := c.CanSuspend(); got != tc.want {
			t.Errorf("CanSuspend() = %t with a %T, want %t", got, tc.client, tc.want)
		}
	}
}

func TestSuspendAndResume(t *testing.T) {
	fake, c := coordtest.NewFake(), New()
	c.Attach(fake.Open())
	wantTree := func(when string, want ...string) {
		t.Helper()
		if got := fake.Tree(); !slices.Equal(got, want) {
			t.Errorf("%s, the nodes are %q, want %q", when, got, want)
		}
	}
	create(t, c, "/registration", coord.Ephemeral)

	c.Suspend()
	wantTree("after Suspend", "/")
	if got, want := c.Session(), (coord.Session{Lost: 1}); got != want {
		t.Errorf("the suspended session is %+v, want %+v", got, want)
	}
	if err := c.CheckSession(t.Context()); !errors.Is(err, coord.ErrNoSession) {
		t.Errorf("CheckSession returned %v, want ErrNoSession", err)
	}

	create(t, c.Client(), "/report", coord.Ephemeral)
	create(t, c, "/record", coord.Persistent)
	for _, kind := range []coord.Kind{coord.Ephemeral, coord.Sequential} {
		if _, err := c.Create(t.Context(), "/lock", nil, kind); !errors.Is(err, coord.ErrNoSession) {
			t.Errorf("Create of kind %v returned %v, want ErrNoSession", kind, err)
		}
	}
	wantTree("while suspended", "/", "/record", "/report")

	c.Resume()
	create(t, c, "/registration", coord.Ephemeral)
	wantTree("after Resume", "/", "/record", "/registration")
}

// hookedClient lets a test act in the middle of a call.
type hookedClient struct {
	*coordtest.FakeClient
	beforeCreate, afterExpire func()
}

func (c *hookedClient) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	c.beforeCreate()
	return c.FakeClient.Create(ctx, path, data, kind)
}

func (c *hookedClient) Expire() {
	c.FakeClient.Expire()
	c.afterExpire()
}

func TestSuspendDuringCreateLeavesNoNode(t *testing.T) {
	fake, c := coordtest.NewFake(), New()
	c.Attach(&hookedClient{FakeClient: fake.Open(), beforeCreate: c.Suspend, afterExpire: func() {}})

	if _, err := c.Create(t.Context(), "/lock", nil, coord.Sequential); !errors.Is(err, coord.ErrNoSession) {
		t.Errorf("Create returned %v, want ErrNoSession", err)
	}
	if tree := fake.Tree(); len(tree) != 1 {
		t.Errorf("the nodes are %q, want only the root", tree)
	}
}

// Subscribers look at the session as soon as the client reports a new one, and get no second notification.
func TestSubscribersSeeTheFinalSession(t *testing.T) {
	c := New()
	var valid []bool
	c.Attach(&hookedClient{FakeClient: coordtest.NewFake().Open(), afterExpire: func() { valid = append(valid, c.Session().Valid) }})

	c.Suspend()
	c.Resume()
	if want := []bool{false, true}; !slices.Equal(valid, want) {
		t.Errorf("the sessions of Suspend and Resume were valid: %v, want %v", valid, want)
	}
}

func TestAttachedClientDecidesAboutAnEndedContext(t *testing.T) {
	c := New()
	c.Attach(coordtest.NewFake().Open())
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 64 { // a select would choose at random between the context and the client
		if _, err := c.Get(ended, "/"); !errors.Is(err, coord.ErrClosed) {
			t.Fatalf("Get returned %v, want the client's ErrClosed", err)
		}
	}
}

func TestLateSubscriptionsBeginBeforeTheyAreReturned(t *testing.T) {
	c := New()
	c.Attach(coordtest.NewFake().Open())

	// The client notifies a new subscription once, which shows that it has begun.
	if !wait.Woken(c.Watch(t.Context(), "/node")) {
		t.Error("Watch has returned before its subscription began")
	}
	if !wait.Woken(c.SessionChanges(t.Context())) {
		t.Error("SessionChanges has returned before its subscription began")
	}
}
