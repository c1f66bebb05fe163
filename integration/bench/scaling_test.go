package bench

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file measures how much faster several servers learn than one. They share this machine, so rates are
// derived from CPU time, as if each server had one core of its own and unlimited bandwidth.

var mixEvery = flag.Duration("mix_every", 10*time.Second, "the CPU time between two MIXes in BenchmarkGoalScaling; its goals are for the default")

// perCall is the number of rows in a call.
const perCall = 100

// source generates examples that never repeat.
type source struct {
	name    string
	next    func(*rand.Rand) (label string, datum []byte)
	speedUp float64 // that eight servers should reach
	lost    float64 // the accuracy that they may lose
}

var sources = []source{{"clicks", nextClick, 5.5, 0.01}, {"texts", nextText, 2.3, 0.015}}

// Servers with journals learn faster than a standalone one with a journal, and about as well.
func BenchmarkGoalScaling(b *testing.B) {
	for _, s := range sources {
		b.Run(s.name, func(b *testing.B) {
			for _, n := range []int{2, 4, 8, 16} {
				b.Run(fmt.Sprint(n), func(b *testing.B) { scaling(b, s, n) })
			}
		})
	}
}

func scaling(b *testing.B, s source, n int) {
	var latest scaled
	// The sub-benchmarks end their servers before the next ones start.
	b.Run("edition3", func(b *testing.B) {
		latest = learnTogether(b, s, 3, n)
		what := fmt.Sprintf("speed-up of %d servers on %s (%v)", n, s.name, latest)
		if n != 8 {
			goal.Report(what, latest.speedUp())
			return
		}
		goal.AtLeast(b, what, latest.speedUp(), s.speedUp)
		one, all := latest.accuracy[0], latest.accuracy[1]
		goal.Share(b, fmt.Sprintf("accuracy that 8 servers lose on %s (one: %.4f, eight: %.4f)", s.name, one, all), one-all, s.lost)
	})
	if n == 8 && latest.examples > 0 {
		b.Run("edition2", func(b *testing.B) {
			before := learnTogether(b, s, 2, n)
			goal.AtLeast(b, fmt.Sprintf("rate of 8 servers on %s, edition 3 / edition 2 (%v)", s.name, before), latest.rate/before.rate, 2)
		})
	}
}

// scaled is the result of learnTogether. Rates are examples per CPU second.
type scaled struct {
	alone, rate     float64       // of the standalone server, and of all others at the pace of the slowest
	examples        int           // for each server and MIX
	train, mix, min time.Duration // of the slowest server, and the cheapest MIX of any
	accuracy        [2]float64    // alone and together
}

func (s scaled) speedUp() float64 { return s.rate / s.alone }

func (s scaled) String() string {
	text := fmt.Sprintf("%.0f examples/s; %d each in %.1f s, MIX %.2f to %.2f s", s.rate, s.examples, s.train.Seconds(), s.min.Seconds(), s.mix.Seconds())
	if s.alone > 0 {
		text += fmt.Sprintf("; alone %.0f/s", s.alone)
	}
	return text
}

// learnTogether lets n servers make three short rounds, and measures a fourth one of about mixEvery.
//
// A round cannot be made to take exactly that long, and the difference counts against edition 3: a shorter
// round is taken as it is, and a longer one is cut by leaving out examples while its MIX costs the same.
// Edition 2 always gets a longer round, which is taken as it is.
//
// The standalone server learns in turns with the others, so that it meets the same noise. Beside eight, it
// learns all their examples. Otherwise it learns those of one, and has the advantage of a smaller model.
func learnTogether(b *testing.B, s source, edition, n int) (result scaled) {
	config := fmt.Sprintf(`{"edition":%d,"method":"adaptive"}`, edition)
	all := startLearners(b, config, n)
	if edition == 3 {
		all = append(all, startAlone(b, config))
	}
	used := func(i int) time.Duration { return familyTime(b, all[i].pid) }
	times := func() (list []time.Duration) {
		for i := range all {
			list = append(list, used(i))
		}
		return list
	}

	random, total := rand.New(rand.NewPCG(1, 2)), 0
	round := func(train time.Duration) {
		result = scaled{min: math.MaxInt64, rate: math.Inf(1)}
		began, alone := times(), 0
		for ; used(0)-began[0] < train && !b.Failed(); result.examples += perCall {
			for i := range n {
				examples := make([][]byte, perCall)
				for k := range examples {
					examples[k] = harness.Example(s.next(random))
				}
				var calls sync.WaitGroup
				if len(all) > n && (n == 8 || i == 0) {
					calls.Go(func() { all[n].call("train", examples...) })
					alone += perCall
				}
				all[i].call("train", examples...)
				calls.Wait()
			}
		}
		trained := times()
		all[0].mix()
		time.Sleep(*mixEvery / 10) // for what a MIX leaves to do, such as collecting garbage
		mixed := times()
		total += n * result.examples
		for i := range n {
			if got := all[i].labelTotal(); got != total {
				b.Fatalf("after a MIX, server %d counts %d examples, want %d", i, got, total)
			}
			train, mix := trained[i]-began[i], mixed[i]-trained[i]
			cycle := train + mix
			if edition == 3 {
				cycle = min(cycle, *mixEvery)
			}
			if rate := float64(n*result.examples) / train.Seconds() * max(1-mix.Seconds()/cycle.Seconds(), 0); rate < result.rate {
				result.rate, result.train, result.mix = rate, train, mix
			}
			result.min = min(result.min, mix)
		}
		if alone > 0 {
			result.alone = float64(alone) / (mixed[n] - began[n]).Seconds()
		}
	}
	for _, part := range []time.Duration{200, 50, 10} {
		round(*mixEvery / part)
	}
	if edition == 2 {
		round(*mixEvery)
		return result
	}
	round(max(*mixEvery-3*result.mix, *mixEvery/2)) // ten times the examples make a MIX about three times as expensive

	const tested = 20_000
	for k := 0; n == 8 && k < tested && !b.Failed(); k++ {
		label, datum := s.next(random)
		for j, i := range []int{n, n - 1} {
			if harness.BestLabel(b, all[i].call("classify", datum)) == label {
				result.accuracy[j] += 1.0 / tested
			}
		}
	}
	return result
}

// learner is a classifier's server with a journal, and a connection to it.
type learner struct {
	b      *testing.B
	pid    int
	client *rpc.Client
}

// learnersName is the name of the learners' cluster.
const learnersName = "test"

// startLearners starts n servers of a cluster that mix only when they are asked to.
func startLearners(b *testing.B, config string, n int) (all []learner) {
	g := &harness.Group{Name: learnersName, Location: harness.StartEmbedded(b).Location}
	for range n {
		g.Servers = append(g.Servers, g.Server(b, porttest.Addr(b), "-f", harness.WriteFile(b, "config.json", config),
			"--state", b.TempDir(), "-s", "0", "-i", "0", "-I", "600", "-Z", "60"))
	}

	for _, s := range g.Servers {
		s.Active(b)
		all = append(all, dialLearner(b, s))
	}
	return all
}

// startAlone starts a standalone server.
func startAlone(b *testing.B, config string) learner {
	return dialLearner(b, harness.Serve(b, "jubaclassifier", config, "--state", b.TempDir()))
}

func dialLearner(b *testing.B, s *harness.Server) learner {
	c, err := rpc.Dial(b.Context(), s.Addr, 10*time.Minute)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	return learner{b, s.Process.Pid, c}
}

// call calls a method whose argument is the list of data.
func (l learner) call(method string, data ...[]byte) []byte {
	answer, err := l.client.Call(l.b.Context(), method, harness.ListOf(mpack.AppendRaw(nil, learnersName), harness.ListOf(data...)))
	if err != nil {
		l.b.Errorf("%s: %v", method, err)
	}
	return answer
}

// mix makes the server the master of a MIX.
func (l learner) mix() {
	if answer, err := l.client.CallArgs(l.b.Context(), "do_mix"); err != nil || string(answer) != "\xc3" {
		l.b.Fatalf("do_mix returned %x, %v", answer, err)
	}
}

// labelTotal returns the number of examples that the server counts.
func (l learner) labelTotal() (total int) {
	answer, err := l.client.CallArgs(l.b.Context(), "get_labels", learnersName)
	var counts map[string]int
	if err == nil {
		err = msgpack.Unmarshal(answer, &counts)
	}
	if err != nil {
		l.b.Fatal(err)
	}
	for _, n := range counts {
		total += n
	}
	return total
}

// familyTime returns the CPU time of a process and its children, whether they have ended or not.
func familyTime(b *testing.B, pid int) (total time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		need.Missing(b, "processor times are read from /proc: "+err.Error())
	}
	add := func(fields []string) { // after the name in brackets; see cpu
		for _, field := range fields[11:15] {
			ticks, _ := strconv.Atoi(field)
			total += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	fields := func(stat []byte) []string {
		return strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	}
	add(fields(stat))
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			if stat, err := os.ReadFile("/proc/" + child + "/stat"); err == nil {
				add(fields(stat))
			}
		}
	}
	return total
}

// nextClick returns a click whose label depends on four numbers, not all linearly, and on all categories.
func nextClick(random *rand.Rand) (string, []byte) {
	c := harness.NewClick(random)
	odds := -1 + 0.6*c.Numbers[0] + 0.5*c.Numbers[1]*c.Numbers[2] + 0.6*(math.Abs(c.Numbers[3])-0.8)
	for i, value := range c.Categories {
		odds += float64(rand.NewPCG(uint64(i), uint64(value)).Uint64())/(1<<64) - 0.5 // the value's weight
	}
	return fmt.Sprint(random.Float64()*(1+math.Exp(-odds)) < 1), c.Encode()
}

// nextText returns a text of 50 to 350 words about one of 20 topics.
//
// The 10,000 most frequent words follow Zipf's law. A tenth of all words are rarer, with a probability that
// falls with the square of the rank. So the vocabulary grows forever by Heaps' law: to about 100,000 in three
// million words, like that of 20 Newsgroups, and to 560,000 in 100 million.
func nextText(random *rand.Rand) (string, []byte) {
	const topics, stopWords, frequent, topical = 20, 100, 10_000, 0.15
	topic := random.IntN(topics)
	var text []byte
	for range 50 + random.IntN(301) {
		rank := int(math.Pow(frequent, random.Float64()))
		if random.IntN(10) == 0 {
			rank = int(frequent / max(random.Float64(), 1e-9))
		}
		if rank >= stopWords && random.Float64() < topical {
			rank += topic - rank%topics // each of these words belongs to a topic
		}
		for ; rank > 0; rank /= 80 { // a syllable for each digit
			text = append(text, "bcdfghjklmnprtvz"[rank%80/5], "aeiou"[rank%5])
		}
		text = append(text, ' ')
	}
	return fmt.Sprint("topic", topic), harness.StrDatum("text", string(text))
}
