package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A server with a journal needs much less CPU time to learn clicks in edition 3 than in edition 2, and no
// more for texts.
func BenchmarkGoalClicksTrain(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	var clicks, texts [][]byte
	for range 1500 {
		var examples [][]byte
		for range 100 {
			c := harness.NewClick(random)
			examples = append(examples, harness.ListOf(mpack.AppendRaw(nil, fmt.Sprint(c.Clicked)), c.Encode()))
		}
		clicks = append(clicks, harness.ListOf([]byte{0xa0}, harness.ListOf(examples...)))
	}
	compareEditions(b, "100 clicks, without the network", true, clicks, 0.4)
	compareEditions(b, "100 clicks, with the network", false, clicks, 0.6)
	for label, text := range harness.Documents(b, harness.NewsFiles(b), "train.dat", harness.NewsTrained) {
		texts = append(texts, harness.Labeled(label, text))
	}
	compareEditions(b, "a text of 20 Newsgroups", false, texts, 1)
}

// compareEditions trains a server of each edition in turns, because the machine's speed varies.
func compareEditions(b *testing.B, what string, linear bool, calls [][]byte, limit float64) {
	const turns = 15
	var servers [2]*harness.Server
	for i := range servers {
		config := fmt.Sprintf(`{"edition":%d,"method":"adaptive","parameter":{"linear":%v}}`, 2+i, linear)
		servers[i] = harness.Serve(b, "jubaclassifier", config, "--state", b.TempDir())
		defer servers[i].Stop(b)
	}
	var ratios []float64
	for turn := range turns {
		var took [2]float64
		for i, s := range servers {
			c, before := s.Dial(b), runTime(b, s.Process.Pid)
			for _, params := range calls[turn*len(calls)/turns : (turn+1)*len(calls)/turns] {
				if _, err := c.Call(b.Context(), "train", params); err != nil {
					b.Fatal(err)
				}
			}
			took[i] = (runTime(b, s.Process.Pid) - before).Seconds()
		}
		ratios = append(ratios, took[1]/took[0])
	}
	goal.Median(b, "CPU time of train in edition 3 / edition 2, "+what, ratios, limit)
}

// runTime returns the CPU time of a process's threads. Unlike cpu, it is exact enough for a few milliseconds.
func runTime(b *testing.B, pid int) (total time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, path := range threads {
		var own time.Duration
		text, _ := os.ReadFile(path)
		fmt.Sscan(string(text), &own)
		total += own
	}
	if total == 0 {
		need.Missing(b, "processor times are read from /proc/PID/task/*/schedstat")
	}
	return total
}
