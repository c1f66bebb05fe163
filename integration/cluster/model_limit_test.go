package cluster

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Three servers in containers of 128 MB learn different words until their model is full. They share
// all that they have acknowledged, and one that is killed starts again with it.
func TestFullCluster(t *testing.T) {
	need.System(t)
	t.Parallel()
	location, config := harness.StartEmbedded(t).Location, harness.WriteFile(t, "config.json", `{"edition": 1, "method": "adaptive"}`)
	start := func(s *harness.Server) {
		_, port, _ := strings.Cut(s.Addr, ":")
		s.Program = harness.LaunchInCgroup(t, 128<<20, "jubaclassifier", harness.LongTimeout(append([]string{
			"-n", "full", "-f", config, "-b", "127.0.0.1", "-p", port, "-d", s.ModelDir, "--state", filepath.Join(s.ModelDir, "state")}, location...))...)
		s.Await(t)
		s.Active(t)
	}
	var servers []*harness.Server
	for range 3 {
		s := &harness.Server{Addr: porttest.Addr(t), ModelDir: t.TempDir()}
		start(s)
		servers = append(servers, s)
	}
	var learned atomic.Uint64
	var training sync.WaitGroup
	for _, s := range servers {
		training.Go(func() { learned.Add(trainUntilFull(t, s)) })
	}
	training.Wait()
	t.Logf("%d examples", learned.Load())
	complete := func() {
		for _, s := range servers {
			c := s.Dial(t)
			poll.Until(t, "all examples are on "+s.Addr, func() bool {
				reply, err := c.Call(t.Context(), "get_labels", harness.ListOf(mpack.AppendRaw(nil, "")))
				if err != nil {
					t.Fatal(err)
				}
				r, sum := mpack.NewReader(reply), uint64(0)
				d := mpack.Decode(&r)
				for range d.Map() {
					_ = d.String()
					sum += d.Uint64()
				}
				return sum == learned.Load()
			})
		}
	}
	complete()
	harness.Kill(t, servers[0].Program)
	start(servers[0])
	complete()
	for _, s := range servers {
		s.Stop(t)
	}
}

// trainUntilFull trains a server with new words until its model is full, and returns the number of examples.
func trainUntilFull(t testing.TB, s *harness.Server) (learned uint64) {
	for progress := time.Now(); ; {
		examples := make([][]byte, 50)
		for i := range examples {
			var words []byte
			for j := range 40 {
				words = fmt.Appendf(words, "w%sx%dy%d ", s.Addr[len(s.Addr)-5:], learned+uint64(i), j)
			}
			examples[i] = harness.Example(fmt.Sprint(i%2), harness.StrDatum("text", string(words)))
		}
		switch err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(examples...)), harness.Timeout); {
		case err == nil:
			learned, progress = learned+uint64(len(examples)), time.Now()
		case strings.Contains(err.Error(), "data must be deleted"):
			return learned
		case strings.Contains(err.Error(), "after the next MIX") && time.Since(progress) < harness.Timeout:
			time.Sleep(50 * time.Millisecond)
		default:
			t.Errorf("after %d examples: %v", learned, err)
			return learned
		}
	}
}
