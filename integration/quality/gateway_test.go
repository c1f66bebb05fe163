package quality

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/proxy"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// This file runs a model behind a gateway, with a simulated clock and network.

const (
	// modelName is the name in all calls. A standalone server ignores it.
	modelName = "m"

	// callPause is the time between two calls. A stream makes two for each row, so it has 30 rows a second.
	callPause = time.Second / 60

	// settleTime is long enough for servers to join a cluster, or to share all that they have learned.
	settleTime = 10 * time.Second

	gatewayPort = 9000
)

// trial gives rows to an empty model, and returns its error. It runs with a simulated clock.
type trial func(t *testing.T, model *client.Client) float64

// simulate returns the result of a trial with a standalone server if servers is 1, and otherwise with that
// number of servers behind a gateway.
func simulate(t *testing.T, typ, config string, servers int, run trial) (result float64) {
	nettest.Simulate(t, func(t *testing.T) {
		var transport client.Transport
		if servers == 1 {
			transport = configured(t, typ, config).Transport()
		} else {
			transport = startCluster(t, typ, config, servers)
		}
		result = run(t, client.New(paced{transport}))
	})
	return result
}

// paced is a transport that waits for callPause after each call.
type paced struct{ client.Transport }

func (p paced) Call(ctx context.Context, method string, params []byte, repeatable bool) ([]byte, error) {
	defer time.Sleep(callPause)
	return p.Transport.Call(ctx, method, params, repeatable)
}

// connection is a transport over one connection.
type connection struct{ *rpc.Client }

func (c connection) Call(ctx context.Context, method string, params []byte, _ bool) ([]byte, error) {
	return c.Client.Call(ctx, method, params)
}

// startCluster starts the servers of a model and a gateway, and returns a connection to the gateway.
func startCluster(t *testing.T, typ, config string, servers int) connection {
	service := coordtest.NewFake()
	admin := service.Open()
	defer admin.Close()
	must(t, coord.Prepare(t.Context(), admin, typ, modelName))
	must(t, coord.WriteConfig(t.Context(), admin, typ, modelName, []byte(config)))

	gateway := startGateway(t, service)
	for i := range servers {
		startServer(t, service, typ, gatewayPort+1+i)
	}
	time.Sleep(settleTime)

	active, err := admin.Children(t.Context(), coord.ActivesPath(typ, modelName))
	must(t, err)
	if len(active) != servers {
		t.Fatalf("%d of %d servers are active", len(active), servers)
	}
	return connection{nettest.Client(t, gateway)}
}

// startGateway starts a gateway that runs until the test ends, and returns its address.
func startGateway(t *testing.T, service *coordtest.Fake) string {
	session := service.Open()
	log := slog.New(slog.DiscardHandler)
	view := coord.NewView(session, log)
	presence := coord.NewPresence(session, log)
	id := coord.Identity{Host: "127.0.0.1", Port: gatewayPort}
	presence.Keep(coord.ProxyPath(activity.Gateway, id), []byte(manifest.ProxyEntry))

	gateway := proxy.New(proxy.Options{Engines: learner.Rules, Coordinator: session, View: view, Addr: id.Host, Port: id.Port, Dial: nettest.Dialer(t)})
	listener := nettest.Listen(t, id.Port)
	var serving sync.WaitGroup
	serving.Go(func() { gateway.Serve(listener) }) //nolint:errcheck // it ends with Close

	t.Cleanup(func() {
		gateway.Close()
		serving.Wait()
		presence.Close(t.Context())
		view.Close()
		session.Close()
	})
	return listener.Addr().String()
}

// startServer starts a server with a journal and the default MIX. It runs until the test ends.
func startServer(t *testing.T, service *coordtest.Fake, typ string, port int) {
	dir := memoryDir(t)
	factory, _ := engines.Lookup(typ)
	node, err := learner.New(learner.Options{
		Type: typ, Name: modelName, Program: "server", Addr: "127.0.0.1", Port: port, Threads: 2,
		DataDir: dir, State: filepath.Join(dir, "state"),
		Connect:  func(context.Context) (coord.Coordinator, error) { return service.Open(), nil },
		Settings: mix.Settings{Mixer: mix.LinearMixer, Prompt: true, InterconnectTimeout: 10},
		Listener: nettest.Listen(t, port), Dial: nettest.Dialer(t),
	}, factory)
	must(t, err)

	ended := make(chan error)
	go func() { ended <- node.Run(t.Context()) }()
	t.Cleanup(func() { must(t, <-ended) })
}

// memoryDir returns a temporary directory, in memory if there is such a file system: servers sync in each MIX.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "jubatus-quality")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return dir
}
