package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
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
	need.Alone(t)
	budgets(t)
}

func BenchmarkGoalBudgets(b *testing.B) { budgets(b) }

func budgets(t testing.TB) {
	s := &server{addr: porttest.Addr(t), dir: t.TempDir()}
	_, port, _ := strings.Cut(s.addr, ":")
	s.process = launchInGroup(t, 512<<20, "jubaclassifier",
		"-f", writeFile(t, "config.json", greedy), "-b", "127.0.0.1", "-p", port, "-d", s.dir, "-t", "60")
	s.await(t)
	train := request("train", listOf(pair("spam", strDatum("text", "buy now")), pair("ham", strDatum("text", "see you"))))
	if err := callRaw(s.addr, train, timeout); err != nil {
		t.Fatal(err)
	}

	longKey := request("train", listOf(pair("spam", numDatum(strings.Repeat("x", 50<<20)))))
	for _, attack := range []struct {
		name string
		run  func(t testing.TB)
	}{
		{"nothing", func(testing.TB) { time.Sleep(time.Second) }},
		{"unfinished requests", func(t testing.TB) {
			const size = 591 << 20 / 8
			hold(t, s.addr, 8, 3*time.Second, append(mpack.AppendRawHeader([]byte("\x94\x00\x01\xa5train\x92\xa0"), 2*size), make([]byte, size)...))
		}},
		{"medium unfinished requests", func(t testing.TB) {
			const size = 1 << 20
			hold(t, s.addr, 600, 3*time.Second, append(mpack.AppendRawHeader([]byte("\x94\x00\x01\xa5train\x92\xa0"), 2*size), make([]byte, size)...))
		}},
		{"long keys", func(t testing.TB) {
			for range 5 {
				refused(t, s.addr, longKey, "max_features", "--memory")
			}
		}},
		{"slow expressions", func(t testing.TB) {
			slow := request("classify", listOf(strDatum("slow", strings.Repeat("a", 60))))
			for range 6 {
				conn := connect(t, s.addr)
				if _, err := conn.Write(slow); err != nil {
					t.Error(err)
				}
				conn.Close()
			}
			var calls sync.WaitGroup
			for range 3 {
				calls.Go(func() { refused(t, s.addr, slow, "regular expression takes too long") })
			}
			calls.Wait()
		}},
		{"saves", func(t testing.TB) {
			var calls sync.WaitGroup
			for i := range 40 {
				calls.Go(func() {
					if err := callRaw(s.addr, request("save", mpack.AppendRaw(nil, fmt.Sprint(i%20))), timeout); err != nil {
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
				refused(t, s.addr, request("classify", listOf(numDatum(names...))), "max_features")
			}
		}},
		{"long n-grams", func(t testing.TB) {
			var text []byte
			for i := 0; len(text) < 300<<10; i++ {
				text = fmt.Append(text, i)
			}
			for range 3 {
				refused(t, s.addr, request("classify", listOf(strDatum("long", string(text)))), "max_features")
			}
		}},
		{"labels", func(t testing.TB) {
			began := time.Now()
			var examples [][]byte
			for i := range 20000 {
				examples = append(examples, pair(fmt.Sprint("label", i), strDatum("text", "common")))
			}
			if err := callRaw(s.addr, request("train", listOf(examples...)), time.Minute); err != nil {
				t.Error(err)
			}
			t.Logf("20,000 labels took %v", time.Since(began))
			if err := callRaw(s.addr, request("clear", nil), timeout); err != nil {
				t.Error(err)
			}
		}},
		{"large replies", func(t testing.TB) {
			var examples [][]byte
			for i := range 5000 {
				examples = append(examples, pair(fmt.Sprint("label", i), strDatum("text", "common")))
			}
			if err := callRaw(s.addr, request("train", listOf(examples...)), time.Minute); err != nil {
				t.Error(err)
			}
			refused(t, s.addr, request("classify", listOf(slices.Repeat([][]byte{strDatum("text", "common")}, 3000)...)), "--memory")
		}},
	} {
		stop, began := meter(t, s, "classify", listOf(strDatum("text", "buy"))), time.Now()
		attack.run(t)
		for goal.Measuring(t) && time.Since(began) < 2*time.Second {
			attack.run(t)
		}
		took := stop()
		goal.Time(t, "p99 of calls beside "+attack.name, took[len(took)*99/100], 50*time.Millisecond)
	}
	s.stop(t)
}

// A model that has reached its limit answers, and learns again after data were deleted.
func TestModelLimit(t *testing.T) {
	t.Parallel()
	s := serve(t, "jubarecommender", `{"method": "inverted_index", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`, "--max_model", "48MB")
	update := func(i int) error {
		var names []string
		for j := range 1000 {
			names = append(names, fmt.Sprint("feature", i, "-", j))
		}
		return callRaw(s.addr, append(append([]byte("\x94\x00\x01\xaaupdate_row\x93\xa0"), mpack.AppendRaw(nil, fmt.Sprint(i))...), numDatum(names...)...), timeout)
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
		if time.Since(began) > timeout {
			t.Fatalf("no limit after %d rows", rows)
		}
	}
	t.Logf("%d rows, %d MB", rows, memory(t, s.Process.Pid)>>20)
	if err := callRaw(s.addr, request("get_all_rows", nil), timeout); err != nil {
		t.Errorf("a query: %v", err)
	}
	if err := callRaw(s.addr, request("clear", nil), timeout); err != nil {
		t.Errorf("deleting everything: %v", err)
	}
	poll.Until(t, "the server learns again", func() bool { return update(0) == nil })
}

// groups counts the control groups.
var groups atomic.Int32

// launchInGroup starts the program in a control group with a limited memory. Without the
// permission for that, the limit is an option.
func launchInGroup(t testing.TB, limit int, name string, args ...string) *process {
	t.Helper()
	need.Tools(t, "sh")
	group, file := filepath.Join("/sys/fs/cgroup/memory", fmt.Sprint("jubatus-test-", os.Getpid(), "-", groups.Add(1))), "memory.limit_in_bytes"
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		group, file = strings.Replace(group, "/memory", "", 1), "memory.max"
	}
	err := os.Mkdir(group, 0o755)
	if err == nil {
		t.Cleanup(func() {
			if err := os.Remove(group); err != nil {
				t.Error(err)
			}
		})
		err = os.WriteFile(filepath.Join(group, file), fmt.Append(nil, limit), 0o644)
	}
	if err != nil {
		t.Logf("without a control group: %v", err)
		return launch(t, name, append(args, "--memory", fmt.Sprint(limit/10*9))...)
	}
	p := &process{done: make(chan struct{})}
	p.Cmd = exec.Command("sh", append([]string{"-c", `echo $$ > "$0" && exec "$@"`, filepath.Join(group, "cgroup.procs"), binary(t), name}, args...)...)
	p.Dir, p.Stdout, p.Stderr = t.TempDir(), &p.out, &p.out
	p.start(t)
	return p
}

// meter makes a call every 2 ms, none of which may fail. stop returns their durations, sorted.
func meter(t testing.TB, s *server, method string, arg []byte) (stop func() []time.Duration) {
	c, params := s.dial(t), listOf(mpack.AppendRaw(nil, ""), arg)
	ctx, cancel := context.WithCancel(t.Context())
	var took []time.Duration
	var calling sync.WaitGroup
	t.Cleanup(calling.Wait)
	calling.Go(func() {
		for ; ctx.Err() == nil || len(took) == 0; time.Sleep(2 * time.Millisecond) {
			began := time.Now()
			_, err := c.Call(t.Context(), method, params)
			if took = append(took, time.Since(began)); err != nil {
				t.Errorf("%s: %v", method, err)
				return
			}
		}
	})
	return func() []time.Duration {
		cancel()
		calling.Wait()
		slices.Sort(took)
		return took
	}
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
	err := callRaw(addr, request, time.Minute)
	if err == nil || !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) }) {
		t.Errorf("error %.300v, want one with %q", err, texts)
	}
}

// callRaw sends a request over a connection of its own and returns the error of the call.
// It copies nothing, so that this process does not disturb the measurement.
func callRaw(addr string, request []byte, limit time.Duration) error {
	conn, err := net.DialTimeout("tcp", addr, limit)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	if _, err := conn.Write(request); err != nil {
		return err
	}
	head := make([]byte, 1024)
	n, err := conn.Read(head)
	if err != nil {
		return err
	}
	reply := mpack.NewReader(head[:n])
	d := mpack.Decode(&reply)
	d.Array()
	d.Uint64()
	d.Uint64()
	if d.Err() != nil || reply.SkipNil() {
		return d.Err()
	}
	return errors.New(d.String())
}

// request returns a request for a method of a standalone server, with an argument unless
// that is nil.
func request(method string, arg []byte) []byte {
	head := mpack.AppendRaw([]byte("\x94\x00\x01"), method)
	if arg == nil {
		return append(head, 0x91, 0xa0)
	}
	return append(append(head, 0x92, 0xa0), arg...)
}

func listOf(elements ...[]byte) []byte {
	return append(mpack.AppendArrayHeader(nil, len(elements)), bytes.Join(elements, nil)...)
}

// pair returns an example to learn.
func pair(label string, datum []byte) []byte {
	return listOf(mpack.AppendRaw(nil, label), datum)
}

func strDatum(key, value string) []byte {
	return listOf(listOf(listOf(mpack.AppendRaw(nil, key), mpack.AppendRaw(nil, value))), listOf(), listOf())
}

// numDatum returns a datum in which numbers with these names are 1.
func numDatum(names ...string) []byte {
	var nums [][]byte
	for _, name := range names {
		nums = append(nums, listOf(mpack.AppendRaw(nil, name), mpack.AppendFloat64(nil, 1)))
	}
	return listOf(listOf(), listOf(nums...), listOf())
}
