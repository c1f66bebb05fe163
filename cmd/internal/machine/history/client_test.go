package history

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
)

func TestProblemsOfManyModelsNeedOneConnection(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		c, ctx := coordtest.NewFake().Open(), t.Context()
		defer c.Close()
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}

		must(wanted.Update(ctx, c, func(r *wanted.Record) error {
			for i := range 300 {
				name := fmt.Sprint("m", i)
				history := wanted.Versions{ID: name, Policy: versions.Default}
				r.Models[name] = wanted.Model{Type: "classifier", Machines: map[string]int{"a": 1}, Versions: history}
			}
			return nil
		}))
		must(coord.CreateDirs(ctx, c, coord.Root+"/machines"))
		_, err := c.Create(ctx, coord.Root+"/machines/a", []byte(`{"agent":"127.0.0.1:9198"}`), coord.Ephemeral)
		must(err)

		agent := rpc.NewServer(rpc.Options{Logger: slog.New(slog.DiscardHandler)})
		versions.Handle(agent, versions.MethodList, func(_ context.Context, r versions.Request) (l versions.Listing, _ error) {
			if r.ID == "m250" {
				l.Failure = "the disk is broken"
			}
			return l, nil
		})
		go agent.Serve(nettest.Listen(t, 9198)) //nolint:errcheck // it ends with Shutdown
		defer agent.Shutdown(ctx)               //nolint:errcheck // it closes the connections

		connections := 0
		dial := func(ctx context.Context, addr string) (net.Conn, error) {
			connections++
			return nettest.Dialer(t)(ctx, addr)
		}
		problems, err := Client{Coordinator: c, Network: fleet.Network{Dial: dial}}.Problems(ctx)
		must(err)

		if len(problems) != 1 || !strings.HasPrefix(problems[0].What, "classifier/m250 ") || connections != 1 {
			t.Errorf("%d connections find the problems %v", connections, problems)
		}
	})
}
