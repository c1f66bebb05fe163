package integration

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Three servers in containers of 128 MB learn different words until their model is full. They share
// all that they have acknowledged, and one that is killed starts again with it.
func TestFullCluster(t *testing.T) {
	need.System(t)
	t.Parallel()
	location, config := embedded(t).location, writeFile(t, "config.json", `{"method": "adaptive"}`)
	start := func(s *server) {
		_, port, _ := strings.Cut(s.addr, ":")
		s.process = launchInGroup(t, 128<<20, "jubaclassifier", longTimeout(append([]string{
			"-n", "full", "-f", config, "-b", "127.0.0.1", "-p", port, "-d", s.dir, "--state", filepath.Join(s.dir, "state")}, location...))...)
		s.await(t)
		s.active(t)
	}
	var servers []*server
	for range 3 {
		s := &server{addr: porttest.Addr(t), dir: t.TempDir()}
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
			c := s.dial(t)
			poll.Until(t, "all examples are on "+s.addr, func() bool {
				reply, err := c.Call(t.Context(), "get_labels", listOf(mpack.AppendRaw(nil, "")))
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
	kill(t, servers[0].process)
	start(servers[0])
	complete()
	for _, s := range servers {
		s.stop(t)
	}
}

// trainUntilFull trains a server with new words until its model is full, and returns the number of examples.
func trainUntilFull(t testing.TB, s *server) (learned uint64) {
	for progress := time.Now(); ; {
		examples := make([][]byte, 50)
		for i := range examples {
			var words []byte
			for j := range 40 {
				words = fmt.Appendf(words, "w%sx%dy%d ", s.addr[len(s.addr)-5:], learned+uint64(i), j)
			}
			examples[i] = pair(fmt.Sprint(i%2), strDatum("text", string(words)))
		}
		switch err := callRaw(s.addr, request("train", listOf(examples...)), timeout); {
		case err == nil:
			learned, progress = learned+uint64(len(examples)), time.Now()
		case strings.Contains(err.Error(), "data must be deleted"):
			return learned
		case strings.Contains(err.Error(), "after the next MIX") && time.Since(progress) < timeout:
			time.Sleep(50 * time.Millisecond)
		default:
			t.Errorf("after %d examples: %v", learned, err)
			return learned
		}
	}
}
