package ensemble

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// patient is a classifier for texts that take long: those with the key slow until the
// time limit of regular expressions, those with the key long for a million features.
const patient = `{"method": "AROW", "parameter": {"regularization_weight": 1}, "converter": {
	"string_types": {
		"slow": {"method": "regexp", "pattern": "(a|aa)+(b)\\2c"},
		"long": {"method": "ngram", "char_num": "8"}},
	"string_rules": [
		{"key": "slow", "type": "slow", "sample_weight": "bin", "global_weight": "bin"},
		{"key": "long", "type": "long", "sample_weight": "bin", "global_weight": "bin"},
		{"key": "text", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]}}`

// classifyText returns the params of a call of classify for a datum with one text.
func classifyText(key, text string) []byte {
	b := append(mpack.AppendRaw([]byte{0x92}, ""), 0x91, 0x93, 0x91, 0x92)
	b = mpack.AppendRaw(mpack.AppendRaw(b, key), text)
	return append(b, 0x90, 0x90)
}

// Calls that take long do not delay others, and end soon after their clients have
// disconnected.
func TestDelays(t *testing.T) {
	need.System(t)
	t.Parallel()
	delays(t)
}

func BenchmarkGoalDelays(b *testing.B) { delays(b) }

func delays(t testing.TB) {
	s := harness.Serve(t, "jubaclassifier", patient)
	slow := classifyText("slow", strings.Repeat("a", 46))
	letters := make([]byte, 1_000_000)
	for i := range letters {
		letters[i] = byte('a' + rand.IntN(26))
	}
	long := classifyText("long", string(letters))
	request := append([]byte("\x94\x00\x01\xa8classify"), slow...)
	call := func(params []byte) func(ctx context.Context) {
		return func(ctx context.Context) {
			c := rpc.NewClient(s.Addr, rpc.ClientOptions{})
			defer c.Close()
			for ctx.Err() == nil {
				c.Call(ctx, "classify", params) //nolint:errcheck // most take too long
			}
		}
	}
	quick := s.Dial(t)
	if _, err := quick.CallArgs(t.Context(), "train", "", []any{[]any{"x", []any{[]any{[]any{"text", "x y"}}, []any{}, []any{}}}}); err != nil {
		t.Fatal(err)
	}
	period := time.Second
	if goal.Measuring(t) {
		period *= 5
	}
	for _, load := range []struct {
		name string
		run  func(ctx context.Context)
	}{
		{"idle clients", func(ctx context.Context) { <-ctx.Done() }},
		{"slow regular expressions", call(slow)},
		{"clients that close their connections", func(ctx context.Context) {
			for ctx.Err() == nil {
				if nc, err := net.Dial("tcp", s.Addr); err == nil {
					nc.Write(request) //nolint:errcheck // then there is one call less
					nc.Close()
				}
				time.Sleep(100 * time.Millisecond)
			}
		}},
		{"large data", call(long)},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		var clients sync.WaitGroup
		for range 6 {
			clients.Go(func() { load.run(ctx) })
		}
		var took []time.Duration
		for began := time.Now(); time.Since(began) < period; time.Sleep(time.Millisecond) {
			start := time.Now()
			if _, err := quick.Call(t.Context(), "classify", classifyText("text", "x y z")); err != nil {
				t.Fatal(err)
			}
			took = append(took, time.Since(start))
		}
		cancel()
		clients.Wait()
		slices.Sort(took)
		goal.Time(t, "p99 of calls beside "+load.name, took[len(took)*99/100], 50*time.Millisecond)
		ended := time.Now()
		poll.Until(t, "the calls end", func() bool {
			before := harness.CPU(t, s.Process.Pid)
			time.Sleep(200 * time.Millisecond)
			return harness.CPU(t, s.Process.Pid).Since(before).Total() < 50*time.Millisecond
		})
		t.Logf("the calls ended within %v", time.Since(ended))
	}
}
