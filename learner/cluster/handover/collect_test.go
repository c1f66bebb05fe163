package handover

import (
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// An owner compares when a version begins, repeats that a few times, and then rests.
func TestComparisonsEnd(t *testing.T) {
	inRing(t, 2, func(r *ring) {
		r.start()
		for version := 1; version <= 2; version++ {
			r.pass(5 * time.Minute)
			if got, want := len(r.comparisons()), version*(1+len(retryPauses)); got != want {
				r.Fatalf("%d comparisons in %d versions, want %d", got, version, want)
			}
			r.change(manifest.Manifest.Renew)
		}
	})
}

// Other servers drop data because of a receipt, so an owner gives one only after it has compared with all members.
func TestReceipt(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*ring)
		want    bool
	}{
		"all members take part":    {func(*ring) {}, true},
		"a member is away":         {func(r *ring) { r.unregister(peerB) }, false},
		"a member is silent":       {func(r *ring) { r.silent.Store(peerB.ID, true) }, false},
		"the comparison fails":     {func(r *ring) { r.compareFails.Store(true) }, false},
		"the model's epoch is old": {func(r *ring) { r.Epoch = func() uint64 { return 1 } }, false},
		"it has not joined yet":    {func(r *ring) { r.Life.Set(lifecycle.State{Phase: lifecycle.Joining}) }, false},
		"it serves from its cache": {(*ring).serveFromCache, false},
		"another server has a member's address": {func(r *ring) {
			misplaced := peerB
			misplaced.Identity.Host = "D"
			r.unregister(peerB)
			r.register(misplaced)
		}, false},
	} {
		inRing(t, 2, func(r *ring) {
			r.change(manifest.Manifest.Renew)
			test.prepare(r)
			r.start()
			r.pass(time.Minute)

			if got := r.hasCollected(); got != test.want {
				r.Errorf("%s: the receipt is given: %t", name, got)
			}
		})
	}
}

// An engine drops the data of other owners once, as soon as all of them have collected and are running.
func TestRelease(t *testing.T) {
	for name, test := range map[string]struct {
		releases bool
		last     func(*ring) // follows the receipt of peerB
		want     int
	}{
		"all have collected":          {true, func(r *ring) { r.receipt(peerC) }, 1},
		"the engine keeps everything": {false, func(r *ring) { r.receipt(peerC) }, 0},
		"a receipt is missing":        {true, func(*ring) {}, 0},
		"a member is away": {true, func(r *ring) {
			r.unregister(peerB)
			r.receipt(peerC)
		}, 0},
		"a member is silent": {true, func(r *ring) {
			r.silent.Store(peerB.ID, true)
			r.receipt(peerC)
		}, 0},
	} {
		inRing(t, 2, func(r *ring) {
			r.Releases = test.releases
			r.start()
			r.pass(5 * time.Minute) // until the comparisons are no longer repeated

			r.receipt(peerB)
			test.last(r)
			r.signal()
			r.pass(time.Minute)

			releasing := slices.DeleteFunc(r.comparisons(), func(drops bool) bool { return !drops })
			if len(releasing) != test.want {
				r.Errorf("%s: %d comparisons may drop data, want %d", name, len(releasing), test.want)
			}
		})
	}
}

// Only an owner that has yet to collect the data of its keys is reported as incomplete.
func TestIncompleteMetric(t *testing.T) {
	peerLeaves := func(r *ring) { r.change(func(m manifest.Manifest) manifest.Manifest { return m.Resign(peerB.ID) }) }
	for name, test := range map[string]struct {
		copies  int
		prepare func(*ring)
		want    float64
	}{
		"no change":                {2, func(*ring) {}, 0},
		"it has gained keys":       {2, peerLeaves, 1},
		"data never move":          {1, peerLeaves, 0},
		"it is no longer an owner": {2, (*ring).resign, 0},
	} {
		inRing(t, test.copies, func(r *ring) {
			test.prepare(r)

			values := map[*metrics.Metric]float64{}
			r.Metrics(func(m *metrics.Metric, value float64, _ ...string) { values[m] = value })
			if got, ok := values[ringIncomplete]; !ok || got != test.want {
				r.Errorf("%s: got %v, want %v", name, got, test.want)
			}
		})
	}
}
