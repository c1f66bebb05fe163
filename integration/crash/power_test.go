package crash

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// lost is how old the answered calls are that a power failure may undo.
var lost = map[journal.Sync]time.Duration{journal.Always: 0, journal.Second: time.Second, journal.Process: math.MaxInt64}

// A server comes back after a power failure, which leaves only what was synced for sure, with
// the first calls: all that were answered, or those up to a second before, as it was told.
func TestPowerFailure(t *testing.T) {
	need.Long(t)
	t.Parallel()
	all := slices.DeleteFunc(subjects(t), func(s subject) bool { return s.rounded })
	for seed := range amount(1, 6, 60) {
		s := all[seed%len(all)]
		sync := []journal.Sync{journal.Always, journal.Second, journal.Process}[seed%3]
		t.Run(fmt.Sprintf("seed=%d/%s/%s/%s", seed, s.typ, s.name, sync), func(t *testing.T) {
			t.Parallel()
			k := newKilling(t, s, sync, uint64(seed))
			k.halt = func(pid int) { // without interrupting what it writes
				syscall.Kill(pid, syscall.SIGSTOP) //nolint:errcheck // it has not been waited for
				time.Sleep(10 * time.Millisecond)
				syscall.Kill(pid, syscall.SIGKILL) //nolint:errcheck // as above
			}
			for life := range 2 {
				k.fail(t)
				if t.Failed() {
					t.Fatalf("after life %d", life)
				}
			}
		})
	}
}

// failures is how many power failures are tried in each life of a server.
const failures = 20

// fail lets the power fail at random times while the server is used, killed, started again and
// used. The next life continues after the last failure.
func (k *killing) fail(t *testing.T) {
	t.Helper()
	k.model.versions, k.model.learned = map[string]int{k.model.digest(): 0}, 0
	d, trace, promised := k.record(t)
	versions := k.model.versions
	for i := range failures {
		at := trace[k.random.IntN(len(trace))]
		must := mustSurvive(promised, at, k.Sync)
		dir := t.TempDir()
		writeFiles(t, dir, d.fail(at.begin, []float64{0, 0.5, 0.9, 1}[k.random.IntN(4)], k.random))
		m, err := k.restore(t, dir)
		if err != nil {
			t.Errorf("failure %d, after %d calls: %v", i, must, err)
			continue
		}
		n, ok := versions[m.digest()]
		switch {
		case len(d.before) == 0 && at.begin <= promised[0].begin:
			continue // there may be no checkpoint yet, and then the next server starts without one
		case !ok:
			t.Errorf("failure %d, after %d calls: the model is none that the server had", i, must)
		case n < must:
			t.Errorf("failure %d, after %d calls: the model has only %d", i, must, n)
		}
		k.State, k.model = dir, m
	}
}

// record uses two servers, one after the other, and returns what they did to the state
// directory, all of their system calls, and their replies.
func (k *killing) record(t *testing.T) (d *disk, trace []*call, promised []promise) {
	t.Helper()
	before := readFiles(t, k.State)
	next := 0 // the position after the trace
	for _, last := range []bool{false, true} {
		k.pickPeriod()
		duration := k.duration(150 * time.Millisecond)
		if k.Sync == journal.Second {
			k.Period = never // checkpoints would sync too often
			k.pause = 100 * time.Millisecond
			if last {
				duration = 2 * time.Second
			}
		}
		learned := k.model.learned
		out := filepath.Join(t.TempDir(), "trace")
		p := start(t, k.settings, strace(t, out)...)
		defer p.stop(t)
		made, answered := k.use(t, p, duration)
		k.check(t, made, answered)

		var calls []*call
		calls, next = readTrace(t, out, next)
		for i, c := range replies(calls) {
			promised = append(promised, promise{c, learned + i + 1})
		}
		trace = append(trace, calls...)
		left := readFiles(t, k.State)
		if !settle(calls, func() bool {
			d = readDisk(k.State, before, trace)
			return maps.EqualFunc(d.fail(math.MaxInt, 1, k.random), left, bytes.Equal)
		}) {
			traced := d.fail(math.MaxInt, 1, k.random)
			for _, name := range slices.Concat(slices.Collect(maps.Keys(traced)), slices.Collect(maps.Keys(left))) {
				if !bytes.Equal(traced[name], left[name]) || (traced[name] == nil) != (left[name] == nil) {
					t.Logf("%s has %d bytes, and %d in the trace", name, len(left[name]), len(traced[name]))
				}
			}
			text, err := os.ReadFile(out)
			lines := strings.Split(regexp.MustCompile(`(\\x..){8,}`).ReplaceAllString(string(text), "…"), "\n")
			t.Fatalf("the trace does not lead to the files that are there (%v); it ends with\n%s", err, strings.Join(lines[max(len(lines)-20, 0):], "\n"))
		}
	}
	return d, trace, promised
}

// promise is a reply after which a number of calls are safe.
type promise struct {
	*call
	calls int
}

// mustSurvive returns how many calls must survive a power failure.
func mustSurvive(promised []promise, at *call, sync journal.Sync) (calls int) {
	var last time.Duration // when the last reply was sent
	for _, p := range promised {
		if p.begin < at.begin {
			last = p.at
		}
	}
	for _, p := range promised {
		if p.begin < at.begin && p.at <= last-lost[sync] {
			calls = p.calls
		}
	}
	return calls
}

// digest identifies a model and what it needs to learn further.
func (m *model) digest() string {
	content, err := decodeAll(m.Pack(engine.AppendState(nil, m.Engine)))
	if err != nil {
		panic(err)
	}
	sum := sha256.Sum256([]byte(fmt.Sprint(sorted(content))))
	return string(sum[:])
}

// sorted returns a value with sorted maps.
func sorted(v goldentest.Value) goldentest.Value {
	switch v := v.(type) {
	case goldentest.List:
		list := make(goldentest.List, len(v))
		for i := range v {
			list[i] = sorted(v[i])
		}
		return list
	case goldentest.Map:
		m := make(goldentest.Map, len(v))
		for i := range v {
			m[i] = goldentest.Entry{Key: sorted(v[i].Key), Value: sorted(v[i].Value)}
		}
		slices.SortFunc(m, func(a, b goldentest.Entry) int { return strings.Compare(fmt.Sprint(a.Key), fmt.Sprint(b.Key)) })
		return m
	}
	return v
}
