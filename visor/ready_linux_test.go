package visor

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

type unreadyGateway struct{}

func (unreadyGateway) Ready() error { return errors.New("the gateway has no routes") }
func (unreadyGateway) Vacate() bool { return true }
func (unreadyGateway) Stay()        {}

type noTransfer struct{ wanted.Transfer }

func (noTransfer) Close() {}

// A machine with a new address waits for the others, then for its servers, and then for its gateway.
func TestReadinessAfterAMove(t *testing.T) {
	s := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir(), Resume: true}
	first := newMachine(t, s)
	first.start("a", 1)
	port := first.child().Port
	served(t, port)
	first.end()

	reachable := make(chan struct{})
	m := newMachine(t, s, func(a *Agent) {
		a.Wanted = &wanted.Reconciler{
			Machine: wanted.Machine{Name: "moved"}, Files: wanted.Files(t.TempDir()), Log: slog.New(slog.DiscardHandler),
			Reachable: reachable, Gateway: unreadyGateway{}, Transfer: noTransfer{}, Removed: func(string) bool { return false },
		}
	})
	unready := func(reason string) {
		t.Helper()
		eventually(t, reason, func() bool { err := m.checkReady(); return err != nil && strings.Contains(err.Error(), reason) })
	}
	unready("do not reach this one")
	if c := m.child(); c.PID != 0 {
		t.Errorf("the server has started: %+v", c)
	}
	close(reachable)
	served(t, port)
	unready("is not active yet")
	active := coord.ActivePath("stat", "a", coord.Identity{Host: m.Host, Port: port})
	if err := errors.Join(coord.Prepare(t.Context(), m.session, "stat", "a"), coord.CreateDirs(t.Context(), m.session, coord.ActivesPath("stat", "a"), active)); err != nil {
		t.Fatal(err)
	}
	unready("the gateway has no routes")
}

// Once the successor of a killed agent is ready, its registration does not depend on the killed one's session.
func TestReadyAgentOwnsItsRegistration(t *testing.T) {
	tree := coordtest.NewFake()
	killed, successor := tree.Open(), tree.Open()
	defer killed.Close()

	s := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir()}
	agent := startAgent(t, s)
	first := remote(t, s)
	first.start("a", 1)
	served(t, first.child().Port)
	hit(t, agent)

	path := coord.SupervisorPath(coord.Identity{Host: "127.0.0.1", Port: s.Port})
	if err := coord.Prepare(t.Context(), killed, "stat", "a"); err != nil {
		t.Fatal(err)
	}
	if _, err := killed.Create(t.Context(), path, nil, coord.Ephemeral); err != nil {
		t.Fatal(err)
	}

	m := newMachine(t, s, func(a *Agent) {
		a.Open = func(context.Context) (coord.Coordinator, error) { return successor, nil }
	})
	eventually(t, "the agent is ready", func() bool { return m.checkReady() == nil })
	if node, err := successor.Get(t.Context(), path); err != nil || node.Owner != successor.Session().ID {
		t.Errorf("the registration belongs to the session %q, not %q: %v", node.Owner, successor.Session().ID, err)
	}
}

// After a crash of the machine, the list of active servers still has the earlier process.
func TestReadinessDespiteAStaleEntry(t *testing.T) {
	s := settings{Port: porttest.Reserve(t, 20), StateDir: t.TempDir(), Resume: true}
	first := newMachine(t, s)
	first.start("restoring", 1)
	id := coord.Identity{Host: first.Host, Port: first.child().Port}
	first.end()

	m := newMachine(t, s)
	active := coord.ActivePath("stat", "restoring", id)
	if err := coord.Prepare(t.Context(), m.session, "stat", "restoring"); err != nil {
		t.Fatal(err)
	}
	if err := coord.CreateDirs(t.Context(), m.session, coord.ActivesPath("stat", "restoring"), active); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the agent has asked its server", func() bool {
		err := m.checkReady()
		if err == nil {
			t.Fatal("the agent is ready before its server")
		}
		return errors.Is(err, errUnready)
	})

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Post("http://"+id.Addr(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	eventually(t, "the agent is ready", func() bool { return m.checkReady() == nil })
}

func TestServerThatDoesNotAnswerIsNotReady(t *testing.T) {
	silent, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	closed := coord.Identity{Host: "127.0.0.1", Port: porttest.Reserve(t, 1)}

	for _, addr := range []string{silent.Addr().String(), closed.Addr()} {
		ctx, cancel := context.WithTimeout(t.Context(), listTimeout)
		defer cancel()
		if callReadyz(ctx, addr) == nil {
			t.Errorf("%s counts as ready", addr)
		}
	}
}
