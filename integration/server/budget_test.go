package server

import (
	"fmt"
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
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// greedy is a configuration in which small data can cause much work.
const greedy = `{
  "method": "AROW", "parameter": {"regularization_weight": 1.0},
  "converter": {
    "string_types": {
      "slow": {"method": "regexp", "pattern": "(?:a|aa)+(?=b)$", "group": "0"},
      "long": {"method": "ngram", "char_num": "1000"}
    },
    "string_rules": [
      {"key": "text", "type": "space", "sample_weight": "bin", "global_weight": "bin"},
      {"key": "slow", "type": "slow", "sample_weight": "bin", "global_weight": "bin"},
      {"key": "long", "type": "long", "sample_weight": "bin", "global_weight": "bin"}
    ],
    "num_rules": [{"key": "*", "type": "num"}],
    "combination_rules": [{"key_left": "c*", "key_right": "c*", "type": "mul"}]
  }
}`

// No client can disturb others much: while some do their worst in a process with 512 MiB,
// no call of another fails. The test runs alone, because one of its calls computes for many seconds,
// and would get only a small share of the processors beside a test with dozens of servers.
func TestBudgets(t *testing.T) {
	need.System(t)
	budgets(t)
}

func BenchmarkGoalBudgets(b *testing.B) { budgets(b) }

func budgets(t testing.TB) {
	s := &harness.Server{Addr: porttest.Addr(t), ModelDir: t.TempDir()}
	_, port, _ := strings.Cut(s.Addr, ":")
	s.Program = harness.LaunchInCgroup(t, 512<<20, "jubaclassifier",
		"-f", harness.WriteFile(t, "config.json", greedy), "-b", "127.0.0.1", "-p", port, "-d", s.ModelDir, "-t", "60")
	s.Await(t)
	train := harness.Request("train", harness.ListOf(harness.Example("spam", harness.StrDatum("text", "buy now")), harness.Example("ham", harness.StrDatum("text", "see you"))))
	if err := harness.CallRaw(s.Addr, train, harness.Timeout); err != nil {
		t.Fatal(err)
	}

	longKey := harness.Request("train", harness.ListOf(harness.Example("spam", harness.NumDatum(strings.Repeat("x", 50<<20)))))
	for _, attack := range []struct {
		name string
		run  func(t testing.TB)
	}{
		{"nothing", func(testing.TB) { time.Sleep(time.Second) }},
		{"unfinished requests", func(t testing.TB) {
			const size = 591 << 20 / 8
			hold(t, s.Addr, 8, 3*time.Second, append(mpack.AppendRawHeader([]byte("\x94\x00\x01\xa5train\x92\xa0"), 2*size), make([]byte, size)...))
		}},
		{"medium unfinished requests", func(t testing.TB) {
			const size = 1 << 20
			hold(t, s.Addr, 600, 3*time.Second, append(mpack.AppendRawHeader([]byte("\x94\x00\x01\xa5train\x92\xa0"), 2*size), make([]byte, size)...))
		}},
		{"long keys", func(t testing.TB) {
			for range 5 {
				refused(t, s.Addr, longKey, "max_features", "--memory")
			}
		}},
		{"slow expressions", func(t testing.TB) {
			slow := harness.Request("classify", harness.ListOf(harness.StrDatum("slow", strings.Repeat("a", 60))))
			for range 6 {
				conn := connect(t, s.Addr)
				if _, err := conn.Write(slow); err != nil {
					t.Error(err)
				}
				conn.Close()
			}
			var calls sync.WaitGroup
			for range 3 {
				calls.Go(func() { refused(t, s.Addr, slow, "regular expression takes too long") })
			}
			calls.Wait()
		}},
		{"saves", func(t testing.TB) {
			var calls sync.WaitGroup
			for i := range 40 {
				calls.Go(func() {
					if err := harness.CallRaw(s.Addr, harness.Request("save", mpack.AppendRaw(nil, fmt.Sprint(i%20))), harness.Timeout); err != nil {
						t.Error(err)
					}
				})
			}
			calls.Wait()
		}},
		{"combinations", func(t testing.TB) {
			var names []string
			for i := range 5700 {
				names = append(names, fmt.Sprint("c", i))
			}
			for range 3 {
				refused(t, s.Addr, harness.Request("classify", harness.ListOf(harness.NumDatum(names...))), "max_features")
			}
		}},
		{"long n-grams", func(t testing.TB) {
			var text []byte
			for i := 0; len(text) < 300<<10; i++ {
				text = fmt.Append(text, i)
			}
			for range 3 {
				refused(t, s.Addr, harness.Request("classify", harness.ListOf(harness.StrDatum("long", string(text)))), "max_features")
			}
		}},
		{"labels", func(t testing.TB) {
			began := time.Now()
			var examples [][]byte
			for i := range 20000 {
				examples = append(examples, harness.Example(fmt.Sprint("label", i), harness.StrDatum("text", "common")))
			}
			if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(examples...)), time.Minute); err != nil {
				t.Error(err)
			}
			t.Logf("20,000 labels took %v", time.Since(began))
			if err := harness.CallRaw(s.Addr, harness.Request("clear", nil), harness.Timeout); err != nil {
				t.Error(err)
			}
		}},
		{"large replies", func(t testing.TB) {
			var examples [][]byte
			for i := range 5000 {
				examples = append(examples, harness.Example(fmt.Sprint("label", i), harness.StrDatum("text", "common")))
			}
			if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(examples...)), time.Minute); err != nil {
				t.Error(err)
			}
			refused(t, s.Addr, harness.Request("classify", harness.ListOf(slices.Repeat([][]byte{harness.StrDatum("text", "common")}, 3000)...)), "--memory")
		}},
	} {
		stop, began := harness.Meter(t, s, "classify", harness.ListOf(harness.StrDatum("text", "buy"))), time.Now()
		attack.run(t)
		for goal.Measuring(t) && time.Since(began) < 2*time.Second {
			attack.run(t)
		}
		took := stop()
		goal.Time(t, "p99 of calls beside "+attack.name, took[len(took)*99/100], 50*time.Millisecond)
	}
	s.Stop(t)
}

// A model that has reached its limit answers, and learns again after data were deleted.
func TestModelLimit(t *testing.T) {
	t.Parallel()
	s := harness.Serve(t, "jubarecommender", `{"method": "inverted_index", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`, "--max_model", "48MB")
	update := func(i int) error {
		var names []string
		for j := range 1000 {
			names = append(names, fmt.Sprint("feature", i, "-", j))
		}
		return harness.CallRaw(s.Addr, append(append([]byte("\x94\x00\x01\xaaupdate_row\x93\xa0"), mpack.AppendRaw(nil, fmt.Sprint(i))...), harness.NumDatum(names...)...), harness.Timeout)
	}
	rows := 0
	for began := time.Now(); ; rows++ {
		err := update(rows)
		if err != nil {
			if !strings.Contains(err.Error(), "--max_model") {
				t.Fatal(err)
			}
			break
		}
		if time.Since(began) > harness.Timeout {
			t.Fatalf("no limit after %d rows", rows)
		}
	}
	t.Logf("%d rows, %d MB", rows, harness.Memory(t, s.Process.Pid)>>20)
	if err := harness.CallRaw(s.Addr, harness.Request("get_all_rows", nil), harness.Timeout); err != nil {
		t.Errorf("a query: %v", err)
	}
	if err := harness.CallRaw(s.Addr, harness.Request("clear", nil), harness.Timeout); err != nil {
		t.Errorf("deleting everything: %v", err)
	}
	poll.Until(t, "the server learns again", func() bool { return update(0) == nil })
}

func connect(t testing.TB, addr string) net.Conn {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// hold sends the same bytes over many connections and keeps these open for a time.
func hold(t testing.TB, addr string, connections int, wait time.Duration, b []byte) {
	until := time.Now().Add(wait)
	var all sync.WaitGroup
	for range connections {
		all.Go(func() {
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()
			conn.SetDeadline(until)    //nolint:errcheck // the server may close it, too
			conn.Write(b)              //nolint:errcheck
			conn.Read(make([]byte, 1)) //nolint:errcheck // waits
			time.Sleep(time.Until(until))
		})
	}
	all.Wait()
}

// refused demands that a call fails with an error that contains one of the texts.
func refused(t testing.TB, addr string, request []byte, texts ...string) {
	t.Helper()
	err := harness.CallRaw(addr, request, time.Minute)
	if err == nil || !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) }) {
		t.Errorf("error %.300v, want one with %q", err, texts)
	}
}
