package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// trainer makes calls for the model m, none of which may fail.
type trainer struct {
	testing.TB
	*rpc.Client
}

// train returns the duration of a call.
func (c trainer) train(examples ...[]byte) time.Duration {
	params, began := harness.ListOf(mpack.AppendRaw(nil, "m"), harness.ListOf(examples...)), time.Now()
	if _, err := c.Call(c.Context(), "train", params); err != nil {
		c.Fatal(err)
	}
	return time.Since(began)
}

func newTrainer(b *testing.B, addr string) trainer {
	c := trainer{b, rpc.NewClient(addr, rpc.ClientOptions{Timeout: time.Minute})}
	b.Cleanup(c.Close)
	return c
}

const largeSize = 200e6

// largeMethod is a classifier whose model can have largeSize.
type largeMethod struct {
	name, config string
	datum        func(words []string) []byte
}

var largeMethods = []largeMethod{
	{"adaptive", `{"edition": 3, "method": "adaptive"}`, func(words []string) []byte { return harness.StrDatum("text", strings.Join(words, " ")) }},
	{"AROW", harness.ClusterConfig, func(words []string) []byte { return harness.NumDatum(words...) }},
}

// writeLarge returns a file with such a model.
func (m largeMethod) writeLarge(b *testing.B) string {
	file := filepath.Join(b.TempDir(), "large.jubatus")
	s := harness.Serve(b, "jubaclassifier", m.config, "--state", filepath.Join(b.TempDir(), "state"), "--keep_every", "1d")
	c, blocks := newTrainer(b, s.Addr), 0
	for have, goal := int64(0), 100; have < largeSize; goal = int(float64(blocks)*largeSize/float64(have)) + 5 {
		for ; blocks < goal; blocks++ {
			for i := range 3 {
				c.train(harness.Example(fmt.Sprint((blocks+i)%4), m.datum(harness.WordsOf(blocks, 2000))))
			}
		}
		harness.ExpectOutput(b, 0, "saved", "model", "export", s.Addr, file)
		all := harness.HistoryOf(b, s.Addr)
		have = all[len(all)-1].Size
	}
	s.Stop(b)
	return file
}

// The longest update while versions of a model of 200 MB are kept. A child process replays the journal
// for them, because a plain copy of that much memory can take longer than the goal.
func BenchmarkGoalVersionPause(b *testing.B) {
	machine := harness.StartLocalMachine(b)
	for _, method := range largeMethods {
		// measure demands that the model has the size, and updates it until it has three more versions.
		measure := func(b *testing.B, what, model, addr string) {
			c, example := newTrainer(b, addr), harness.Example("0", method.datum(harness.WordsOf(0, 20)))
			c.train(example)
			poll.Within(b, 5*time.Minute, "there is a version", func() bool { return len(harness.HistoryOf(b, model)) > 0 })
			syscall.Sync()
			var longest time.Duration
			for first := len(harness.HistoryOf(b, model)); len(harness.HistoryOf(b, model)) < first+3; {
				for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
					longest = max(longest, c.train(example))
				}
			}
			if v := harness.HistoryOf(b, model)[0]; v.Size < largeSize {
				b.Errorf("the version has only %d bytes", v.Size)
			}
			goal.Time(b, "the longest update during versions of 200 MB, "+method.name+", "+what, longest, 50*time.Millisecond)
		}
		b.Run(method.name, func(b *testing.B) {
			file := method.writeLarge(b)
			s := harness.QuickServer(b, file, "--keep_every", "10s", "--timeout", "0")
			measure(b, "standalone", s.Addr, s.Addr)
			s.Stop(b)

			harness.ExpectOutput(b, 0, "m answers", "model", "create", "m", "--from", file, "--servers", "1", "--keep_every", "10s")
			measure(b, "in a cluster", "m", machine.Gateway)
			harness.ExpectOutput(b, 0, "deleted", "model", "delete", "m", "--yes")
		})
	}
}

// Two equal models answer in turns. The challenger of one is frozen.
func BenchmarkGoalFrozenChallenger(b *testing.B) {
	s, config := harness.StartLocalMachine(b), harness.WriteFile(b, "config.json", `{"edition": 3, "method": "adaptive"}`)
	for _, name := range []string{"m", "alone"} {
		harness.ExpectOutput(b, 0, "answers", "model", "create", name, "--type", "classifier", "--config", config, "--keep_for", "0")
	}
	harness.ExpectOutput(b, 0, "learns from", "model", "try", "m", "--config", config)
	harness.Freeze(b, harness.ChallengerOf(b, "m"))
	c, examples := newTrainer(b, s.Gateway), harness.ListOf(harness.Example("a", harness.StrDatum("text", strings.Join(harness.WordsOf(0, 20), " "))))
	var ratios []float64
	for range 15 { // which last longer than the time limit of a copy
		took := map[string][]time.Duration{}
		for i := range 20_000 {
			name := []string{"m", "alone"}[i/100%2]
			params, began := harness.ListOf(mpack.AppendRaw(nil, name), examples), time.Now()
			if _, err := c.Call(b.Context(), "train", params); err != nil {
				b.Fatal(err)
			}
			took[name] = append(took[name], time.Since(began))
		}
		p99 := func(all []time.Duration) float64 { slices.Sort(all); return float64(all[len(all)*99/100]) }
		ratios = append(ratios, p99(took["m"])/p99(took["alone"]))
	}
	if out := harness.ExpectOutput(b, 0, "", "model", "compare", "m"); !strings.Contains(out, "has missed:") {
		b.Error("the challenger has missed nothing: ", out)
	}
	goal.Median(b, "p99 of train with a frozen challenger, against none", ratios, 1.1)
}

// The longest update during a rollback of 200 MB. No call may fail.
func BenchmarkGoalRollbackPause(b *testing.B) {
	machine := harness.StartLocalMachine(b)
	for _, method := range largeMethods {
		b.Run(method.name, func(b *testing.B) {
			file := method.writeLarge(b)
			measure := func(what, model, addr string) {
				c, example := newTrainer(b, addr), harness.Example("0", method.datum(harness.WordsOf(0, 20)))
				c.train(example)
				poll.Within(b, 5*time.Minute, "there is a version", func() bool { return len(harness.HistoryOf(b, model)) > 0 })
				c.train(example)
				syscall.Sync()
				var longest time.Duration
				var clients sync.WaitGroup
				ctx, done := context.WithCancel(b.Context())
				clients.Go(func() {
					for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
						longest = max(longest, c.train(example))
					}
				})
				clients.Go(func() {
					query, params := newTrainer(b, addr), harness.ListOf(mpack.AppendRaw(nil, "m"), harness.ListOf(method.datum(harness.WordsOf(0, 20))))
					for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
						if _, err := query.Call(b.Context(), "classify", params); err != nil {
							b.Error(err)
						}
					}
				})
				harness.ExpectOutput(b, 0, "To undo that", "model", "rollback", model, "--to", fmt.Sprint(harness.HistoryOf(b, model)[0].Number), "--yes")
				done()
				clients.Wait()
				goal.Time(b, "the longest update during a rollback of 200 MB, "+method.name+", "+what, longest, time.Second)
			}
			s := harness.QuickServer(b, file, "--keep_every", "10s", "--timeout", "0")
			measure("standalone", s.Addr, s.Addr)
			s.Stop(b)

			harness.ExpectOutput(b, 0, "m answers", "model", "create", "m", "--from", file, "--servers", "2")
			measure("two servers", "m", machine.Gateway)
			harness.ExpectOutput(b, 0, "deleted", "model", "delete", "m", "--yes")
		})
	}
}
