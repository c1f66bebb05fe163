package proxy

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/catalog"
)

// slowSession is a coordinator with which a gateway needs some time to learn the models.
type slowSession struct{ coord.Coordinator }

func (s slowSession) Session() coord.Session {
	time.Sleep(100 * time.Millisecond)
	return s.Coordinator.Session()
}

func TestGatewayKnowsModelsBeforeItListens(t *testing.T) {
	session := coordtest.NewFake().Open()
	defer session.Close()
	log := slog.New(slog.DiscardHandler)
	view := coord.NewView(session, log)
	defer view.Close()
	p := New(Options{View: view, Coordinator: slowSession{session}, Addr: "127.0.0.1", Bind: "127.0.0.1", Log: log})

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- p.Run(ctx) }()
	poll.Until(t, "the gateway listens", func() bool { return p.id.Load().Port != 0 })
	if _, err := p.models.List(); err != nil {
		t.Error(err)
	}

	stop()
	<-ended // The result depends on whether the gateway had completed its start.
}

// A gateway that cannot learn the models opens its port nevertheless, so that /readyz can give the reason.
func TestAwaitModelsIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Proxy{models: &catalog.Catalog{}}
		began := time.Now()
		p.awaitModels(t.Context())
		if waited := time.Since(began); waited != awaitModelsTimeout {
			t.Errorf("the gateway has waited for %v", waited)
		}
	})
}

// SIGINT stops a process with the cause daemon.ErrPause. Load balancers need the same time to notice that as after SIGTERM.
func TestStoppingProxyWaitsForBalancers(t *testing.T) {
	t.Parallel()
	session := coordtest.NewFake().Open()
	defer session.Close()
	log := slog.New(slog.DiscardHandler)
	view := coord.NewView(session, log)
	defer view.Close()

	ctx, stop := context.WithCancelCause(t.Context())
	var stopped time.Time
	serving := func() {
		stopped = time.Now()
		stop(daemon.ErrPause)
	}
	classifier, _ := service.Lookup("classifier")
	err := New(Options{Service: classifier, View: view, Addr: "127.0.0.1", Bind: "127.0.0.1", Serving: serving, Log: log}).Run(ctx)

	// Run opens a real port, so the clock is real. A slow machine only makes the wait longer.
	if waited := time.Since(stopped); err != nil || waited < drainStep {
		t.Errorf("the proxy has answered for %v: %v", waited, err)
	}
}
