package integration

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

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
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
	params, began := listOf(mpack.AppendRaw(nil, "m"), listOf(examples...)), time.Now()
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
	{"adaptive", `{"edition": 3, "method": "adaptive"}`, func(words []string) []byte { return strDatum("text", strings.Join(words, " ")) }},
	{"AROW", arowWords, func(words []string) []byte { return numDatum(words...) }},
}

// writeLarge returns a file with such a model.
func (m largeMethod) writeLarge(b *testing.B) string {
	file := filepath.Join(b.TempDir(), "large.jubatus")
	s := serve(b, "jubaclassifier", m.config, "--state", filepath.Join(b.TempDir(), "state"), "--keep_every", "1d")
	c, blocks := newTrainer(b, s.addr), 0
	for have, goal := int64(0), 100; have < largeSize; goal = int(float64(blocks)*largeSize/float64(have)) + 5 {
		for ; blocks < goal; blocks++ {
			for i := range 3 {
				c.train(pair(fmt.Sprint((blocks+i)%4), m.datum(wordsOf(blocks, 2000))))
			}
		}
		says(b, 0, "saved", "model", "export", s.addr, file)
		all := historyOf(b, s.addr)
		have = all[len(all)-1].Size
	}
	s.stop(b)
	return file
}

// The longest update while versions of a model of 200 MB are kept. A child process replays the journal
// for them, because a plain copy of that much memory can take longer than the goal.
func BenchmarkGoalVersionPause(b *testing.B) {
	machine := startSingle(b)
	for _, method := range largeMethods {
		// measure demands that the model has the size, and updates it until it has three more versions.
		measure := func(b *testing.B, what, model, addr string) {
			c, example := newTrainer(b, addr), pair("0", method.datum(wordsOf(0, 20)))
			c.train(example)
			poll.Within(b, 5*time.Minute, "there is a version", func() bool { return len(historyOf(b, model)) > 0 })
			syscall.Sync()
			var longest time.Duration
			for first := len(historyOf(b, model)); len(historyOf(b, model)) < first+3; {
				for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
					longest = max(longest, c.train(example))
				}
			}
			if v := historyOf(b, model)[0]; v.Size < largeSize {
				b.Errorf("the version has only %d bytes", v.Size)
			}
			goal.Time(b, "the longest update during versions of 200 MB, "+method.name+", "+what, longest, 50*time.Millisecond)
		}
		b.Run(method.name, func(b *testing.B) {
			file := method.writeLarge(b)
			s := quickServer(b, file, "--keep_every", "10s", "--timeout", "0")
			measure(b, "standalone", s.addr, s.addr)
			s.stop(b)

			says(b, 0, "m answers", "model", "create", "m", "--from", file, "--servers", "1", "--keep_every", "10s")
			measure(b, "in a cluster", "m", machine.gateway)
			says(b, 0, "deleted", "model", "delete", "m", "--yes")
		})
	}
}

// Two equal models answer in turns. The challenger of one is frozen.
func BenchmarkGoalFrozenChallenger(b *testing.B) {
	s, config := startSingle(b), writeFile(b, "config.json", `{"edition": 3, "method": "adaptive"}`)
	for _, name := range []string{"m", "alone"} {
		says(b, 0, "answers", "model", "create", name, "--type", "classifier", "--config", config, "--keep_for", "0")
	}
	says(b, 0, "learns from", "model", "try", "m", "--config", config)
	freeze(b, challengerOf(b, "m"))
	c, examples := newTrainer(b, s.gateway), listOf(pair("a", strDatum("text", strings.Join(wordsOf(0, 20), " "))))
	var ratios []float64
	for range 15 { // which last longer than the time limit of a copy
		took := map[string][]time.Duration{}
		for i := range 20_000 {
			name := []string{"m", "alone"}[i/100%2]
			params, began := listOf(mpack.AppendRaw(nil, name), examples), time.Now()
			if _, err := c.Call(b.Context(), "train", params); err != nil {
				b.Fatal(err)
			}
			took[name] = append(took[name], time.Since(began))
		}
		p99 := func(all []time.Duration) float64 { slices.Sort(all); return float64(all[len(all)*99/100]) }
		ratios = append(ratios, p99(took["m"])/p99(took["alone"]))
	}
	if out := says(b, 0, "", "model", "compare", "m"); !strings.Contains(out, "has missed:") {
		b.Error("the challenger has missed nothing: ", out)
	}
	goal.Median(b, "p99 of train with a frozen challenger, against none", ratios, 1.1)
}

// The longest update during a rollback of 200 MB. No call may fail.
func BenchmarkGoalRollbackPause(b *testing.B) {
	machine := startSingle(b)
	for _, method := range largeMethods {
		b.Run(method.name, func(b *testing.B) {
			file := method.writeLarge(b)
			measure := func(what, model, addr string) {
				c, example := newTrainer(b, addr), pair("0", method.datum(wordsOf(0, 20)))
				c.train(example)
				poll.Within(b, 5*time.Minute, "there is a version", func() bool { return len(historyOf(b, model)) > 0 })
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
					query, params := newTrainer(b, addr), listOf(mpack.AppendRaw(nil, "m"), listOf(method.datum(wordsOf(0, 20))))
					for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
						if _, err := query.Call(b.Context(), "classify", params); err != nil {
							b.Error(err)
						}
					}
				})
				says(b, 0, "To undo that", "model", "rollback", model, "--to", fmt.Sprint(historyOf(b, model)[0].Number), "--yes")
				done()
				clients.Wait()
				goal.Time(b, "the longest update during a rollback of 200 MB, "+method.name+", "+what, longest, time.Second)
			}
			s := quickServer(b, file, "--keep_every", "10s", "--timeout", "0")
			measure("standalone", s.addr, s.addr)
			s.stop(b)

			says(b, 0, "m answers", "model", "create", "m", "--from", file, "--servers", "2")
			measure("two servers", "m", machine.gateway)
			says(b, 0, "deleted", "model", "delete", "m", "--yes")
		})
	}
}
