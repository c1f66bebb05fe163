package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A cluster accepts new servers whatever the size of its model. Backups can have such models, too.
func TestJoinWithLargeModel(t *testing.T) {
	t.Parallel()
	s, file := joinWithModel(t, 4, 2<<20), filepath.Join(t.TempDir(), "backup.tar")
	s.tool(t, "backup", file)
	s.tool(t, "load", file)
	if info, err := os.Stat(file); err != nil || info.Size() < 8<<20 {
		t.Errorf("backup %+v, %v", info, err)
	}
}

// The model exceeds the largest message.
func TestJoinWithHugeModel(t *testing.T) {
	need.System(t)
	t.Parallel()
	joinWithModel(t, 18, 64<<20)
}

func TestTortureLargeModel(t *testing.T) {
	need.Torture(t)
	if limit := procinfo.MemoryLimit(); limit < 20<<30 {
		t.Skipf("two servers with such a model need 20 GiB, not %d bytes", limit)
	}
	t.Setenv("GOGC", "30") // for the servers
	joinWithModel(t, 48, 64<<20)
}

// Updates continue while a checkpoint of 1 GB is written.
func BenchmarkGoalLargeCheckpoint(b *testing.B) {
	if procinfo.MemoryLimit() < 12<<30 {
		b.Skip("a model of 1 GB needs 12 GiB of memory")
	}
	const config = `{"method": "AROW", "parameter": {"regularization_weight": 1}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
	state := filepath.Join(b.TempDir(), "state")
	s := serve(b, "jubaclassifier", config, "--state", state)
	train := func(label string, datum []byte) {
		if err := callRaw(s.addr, request("train", listOf(pair(label, datum))), time.Minute); err != nil {
			b.Fatal(err)
		}
	}
	names := make([]string, 10_000)
	for i := range 1000 {
		for j := range names {
			names[j] = fmt.Sprintf("%040d", i*len(names)+j)
		}
		train(fmt.Sprint(i%2), numDatum(names...))
	}
	s.stop(b)
	s = serve(b, "jubaclassifier", config, "--state", state)
	c := s.client(b, "")
	b.Log("restored in", poll.Within(b, 5*time.Minute, "the model is restored", func() bool { return c.status().Get("state_error") == "" }))
	number := func(key string) float64 {
		x, err := strconv.ParseFloat(c.status().Get(key).(string), 64)
		if err != nil {
			b.Fatal(err)
		}
		return x
	}
	// The next checkpoint is due when the journal is as large as the model.
	size, ignored := number("checkpoint_bytes"), strings.Repeat("x", 1<<20)
	for number("journal_bytes") < size-float64(2*len(ignored)) {
		train("0", strDatum("ignored", ignored))
	}
	syscall.Sync()
	stop := meter(b, s, "train", listOf(pair("0", numDatum(names[:20]...))))
	poll.Within(b, 5*time.Minute, "there is a new checkpoint", func() bool { return number("checkpoint_seconds") > 0 })
	took, pause := stop(), number("checkpoint_pause_seconds")
	p999 := took[len(took)*999/1000]
	b.Logf("%.0f MB in %.1f s with a pause of %.3f s; %d updates: p99.9 %v, maximum %v",
		size/1e6, number("checkpoint_seconds"), pause, len(took), p999, took[len(took)-1])
	if size < 1e9 {
		b.Error("the checkpoint has less than 1 GB")
	}
	goal.Time(b, "updates pause for a checkpoint of 1 GB", time.Duration(pause*float64(time.Second)), 20*time.Millisecond)
	goal.Time(b, "p99.9 of updates during a checkpoint of 1 GB", p999, 20*time.Millisecond)
}

// joinWithModel starts a server, gives it a model that consists of n diffs of the given size,
// and starts another one, which copies the model.
func joinWithModel(t *testing.T, n, size int) *service {
	s := embedded(t)
	g := &group{name: "test", location: s.location}
	// Sessions last, because a busy machine needs long for gigabytes.
	options := []string{"-Z", "60", "-n", g.name, "-f", writeFile(t, "config.json", `{"converter":{}}`)}
	first := g.start(t, "jubaweight", porttest.Addr(t), options...)
	first.active(t)
	first.mix(t)
	c, err := rpc.Dial(t.Context(), first.addr, timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	diff, err := c.CallArgs(t.Context(), "get_diff", 0)
	if err != nil {
		t.Fatal(err)
	}
	version := diff[len(diff)-1]
	for i := range n {
		if _, err := c.Call(t.Context(), "put_diff", putWeights(i, size, version+byte(i))); err != nil {
			t.Fatal(err)
		}
	}
	second := g.start(t, "jubaweight", porttest.Addr(t), options...)
	took := poll.Within(t, 5*time.Minute, "the second server is active", func() bool {
		return strings.Contains(second.out.String(), "active created: ")
	})
	t.Logf("joined after %v", took)
	var got int
	if _, log, found := strings.Cut(second.out.String(), "got model(serialized data) "); !found {
		t.Error("the second server has no model")
	} else if _, err := fmt.Sscan(log, &got); err != nil || got < n*size {
		t.Errorf("its model has %d bytes, want %d (%v)", got, n*size, err)
	}
	return s
}

// putWeights returns the arguments of put_diff for a diff of the weight service that sets the
// weights of long keys, different ones for each i.
func putWeights(i, size int, version byte) []byte {
	const length = 64 << 10
	key := []byte(strings.Repeat("x", length))
	// [[[documents, frequencies, frequencies of groups, lengths of groups, weights], [version]]]
	diff := make([]byte, 0, size+size/1000+100)
	diff = append(diff, "\x91\x92\x95\x00\x91\x80\x91\x80\x91\x80"...)
	diff = mpack.AppendMapHeader(diff, size/length)
	for j := range size / length {
		copy(key, fmt.Sprintf("%08d", i*size+j))
		diff = mpack.AppendFloat64(mpack.AppendRaw(diff, key), 1)
	}
	diff = append(diff, 0x91, version)
	return mpack.AppendRaw([]byte{0x91}, diff)
}
