package bench

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/procinfo"
)

// Updates continue while a checkpoint of 1 GB is written.
func BenchmarkGoalLargeCheckpoint(b *testing.B) {
	if procinfo.MemoryLimit() < 12<<30 {
		b.Skip("a model of 1 GB needs 12 GiB of memory")
	}
	const config = `{"method": "AROW", "parameter": {"regularization_weight": 1}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
	state := filepath.Join(b.TempDir(), "state")
	s := harness.Serve(b, "jubaclassifier", config, "--state", state)
	train := func(label string, datum []byte) {
		if err := harness.CallRaw(s.Addr, harness.Request("train", harness.ListOf(harness.Example(label, datum))), time.Minute); err != nil {
			b.Fatal(err)
		}
	}
	names := make([]string, 10_000)
	for i := range 1000 {
		for j := range names {
			names[j] = fmt.Sprintf("%040d", i*len(names)+j)
		}
		train(fmt.Sprint(i%2), harness.NumDatum(names...))
	}
	s.Stop(b)
	s = harness.Serve(b, "jubaclassifier", config, "--state", state)
	c := s.Client(b, "")
	b.Log("restored in", poll.Within(b, 5*time.Minute, "the model is restored", func() bool { return c.Status().Get("state_error") == "" }))
	number := func(key string) float64 {
		x, err := strconv.ParseFloat(c.Status().Get(key).(string), 64)
		if err != nil {
			b.Fatal(err)
		}
		return x
	}
	// The next checkpoint is due when the journal is as large as the model.
	size, ignored := number("checkpoint_bytes"), strings.Repeat("x", 1<<20)
	for number("journal_bytes") < size-float64(2*len(ignored)) {
		train("0", harness.StrDatum("ignored", ignored))
	}
	syscall.Sync()
	stop := harness.Meter(b, s, "train", harness.ListOf(harness.Example("0", harness.NumDatum(names[:20]...))))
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
