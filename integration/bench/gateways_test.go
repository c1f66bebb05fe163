package bench

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/wait"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// No query fails or pauses for long when one of a client's three gateways is killed or freezes. The gateways are
// proxies, which have the same code but a process of their own.
func BenchmarkGoalGatewayFailover(b *testing.B) {
	g := harness.StartGroup(b, harness.StartEmbedded(b).Location, harness.RecommendedConfig("classifier"), 1)
	second := g.Start(b, "jubaclassifier_proxy", porttest.Addr(b))

	for _, fault := range []struct {
		name   string
		signal syscall.Signal
		limit  time.Duration
	}{
		{"killed", syscall.SIGKILL, 200 * time.Millisecond},
		{"frozen", syscall.SIGSTOP, 2 * time.Second},
	} {
		victim := g.Start(b, "jubaclassifier_proxy", porttest.Addr(b))
		list := strings.Join([]string{victim.Addr, second.Addr, g.Proxy.Addr}, ",")
		stopPython := queryFromPython(b, list, g.Name)
		stopGo := queryFromGo(b, list, g.Name)

		time.Sleep(time.Second)
		harness.Signal(b, victim, fault.signal)
		time.Sleep(5 * time.Second)

		goal.Time(b, "the longest query from Go with a "+fault.name+" gateway", stopGo(), fault.limit)
		goal.Time(b, "the longest query from Python with a "+fault.name+" gateway", stopPython(), fault.limit)
	}
}

// queryFromGo queries a classifier until stop is called, which returns the duration of the longest query.
func queryFromGo(b *testing.B, gateways, name string) (stop func() time.Duration) {
	running, cancel := context.WithCancel(b.Context())
	var longest time.Duration
	var querying sync.WaitGroup
	querying.Go(func() {
		c := goclient.Dial(gateways)
		defer c.Close()
		for wait.Sleep(running, time.Millisecond) {
			began := time.Now()
			if _, err := c.Classifier(name).Classify(b.Context(), goclient.Datum{"text": "lunch"}); err != nil {
				b.Error(err)
				return
			}
			longest = max(longest, time.Since(began))
		}
	})

	return func() time.Duration {
		cancel()
		querying.Wait()
		return longest
	}
}

// queryFromPython is like queryFromGo.
func queryFromPython(b *testing.B, gateways, name string) (stop func() time.Duration) {
	var out harness.LockedBuffer
	cmd := harness.Python(b.Context(), b, "python/pauses.py", gateways, name)
	cmd.Stdout, cmd.Stderr = &out, &out
	input, err := cmd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	poll.Until(b, "Python has connected", func() bool { return out.String() != "" })

	return func() time.Duration {
		input.Close()
		if err := cmd.Wait(); err != nil {
			b.Fatalf("%v\n%s", err, out.String())
		}
		var longest float64
		if _, err := fmt.Sscanf(out.String(), "connected\n%g", &longest); err != nil {
			b.Fatalf("%v\n%s", err, out.String())
		}
		return time.Duration(longest * float64(time.Second))
	}
}
