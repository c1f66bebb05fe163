package compat

// Twins are a release and the present program, which continue from copies of a model that the release has stored. They get
// the same calls, and a program that was written for the release must be able to use the answers of both.

import (
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// firstTwin is the earliest release with which the present program is compared.
const firstTwin = "1.5.0"

// eachTwin runs a parallel subtest for each of these releases.
func eachTwin(t *testing.T, test func(t *testing.T, r release, old program)) {
	need.System(t) // it builds the releases
	t.Parallel()
	for _, r := range releasesSince(firstTwin) {
		t.Run(r.number, func(t *testing.T) {
			t.Parallel()
			test(t, r, released(t, r.commit))
		})
	}
}

func TestTwins(t *testing.T) {
	eachTwin(t, func(t *testing.T, r release, old program) {
		now := current(t)
		for _, w := range workloads {
			t.Run(w.name, func(t *testing.T) {
				stored := store(t, old, w)
				want := stored.resume(t, old, stored.config)

				t.Run("old configuration", func(t *testing.T) {
					got := stored.resume(t, now, stored.config)
					expectNoBreaks(t, r, w.name, stored.api.differences(want.answers, got.answers))
				})

				// Some start scripts write the output of "jubatus config" to a file each time.
				if regenerated := w.configOf(t, now); regenerated != stored.config {
					t.Run("regenerated configuration", func(t *testing.T) {
						got := stored.resume(t, now, regenerated)
						expectNoBreaks(t, r, w.name, stored.api.differences(want.answers, got.answers))
					})
				}
			})
		}
	})
}

// storedModel is a state directory of a release, with a checkpoint and a journal.
type storedModel struct {
	workload
	dir    string
	config string
	api    *openAPI // of the release
	limit  int      // the option --max_model, in bytes
}

const (
	// fullness is the share of its memory limit that a stored model has.
	fullness = 0.6
	// leastLimit is the smallest that servers accept. Small models stay further below it.
	leastLimit = 32 << 20
	// ampleLimit applies until the size is known.
	ampleLimit = 1 << 30
)

// store lets a release learn a workload.
func store(t testing.TB, old program, w workload) storedModel {
	m := storedModel{workload: w, dir: t.TempDir(), config: w.configOf(t, old), limit: ampleLimit}
	journaled := w.stored - w.further

	s := m.start(t, old, m.config, m.dir)
	m.api = s.openAPI(t)
	s.mustLearn(t, slices.Concat(w.setUp, w.updates(0, journaled)))
	s.stop(t, syscall.SIGTERM)

	s = m.start(t, old, m.config, m.dir)
	s.mustLearn(t, w.updates(journaled, w.stored))
	s.stop(t, syscall.SIGKILL)

	size := m.measure(t, old, m.dir)
	m.limit = max(int(size/fullness), leastLimit)
	t.Logf("the model has %.1f MB, and the limit is %.1f MB", size/1e6, float64(m.limit)/1e6)
	return m
}

// resumption is the result of continuing with a stored model.
type resumption struct {
	answers []answer
	seconds float64 // of CPU time
	dir     string  // the state directory afterwards
}

// resume lets a program continue with a copy of the model. It restarts the server once, so that the model must also keep its
// behavior after this program has stored it.
func (m storedModel) resume(t testing.TB, p program, config string) (r resumption) {
	r.dir = copyDir(t, m.dir)
	for round := range 2 {
		s := m.start(t, p, config, r.dir)
		s.agent = fmt.Sprintf("OpenAPI-Generator/%s/java", m.api.Info.Version)
		s.await(t, "the limit is enforced", func() bool { return s.metric("jubatus_model_memory_bytes") > 0 })

		first := m.stored + round*m.further
		r.answers = append(r.answers, s.send(t, m.updates(first, first+m.further))...)
		r.answers = append(r.answers, s.send(t, m.queries(t, m.api))...)

		s.stop(t, syscall.SIGTERM)
		r.seconds += (s.cmd.ProcessState.UserTime() + s.cmd.ProcessState.SystemTime()).Seconds()
	}
	return r
}
