package kafka

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"unicode"

	"github.com/twmb/franz-go/pkg/kgo"
)

func passUnlabeled(t *Topic) { t.passUnlabeled = true }

func unlabeled(n int) []string { return slices.Repeat([]string{`{"m": -1}`}, n) }

func TestUnlabeledRecordsStopNoConsumerThatHasLearned(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	s.topic.Write(t, slices.Concat(numbered(0, 10), unlabeled(700))...)
	r := s.start(t, passUnlabeled)
	s.awaitCommitted(t, 710)
	r.awaitLog(t, "500 records in a row lack their label")
	r.awaitPage(t, "/readyz", "200")
	r.stop(t)

	// An explicit limit applies to these records, too.
	s.topic.Write(t, unlabeled(700)...)
	s.start(t).ends(t, "500 records in a row cannot be used")

	// After a restart, the model's positions are enough to show that it has learned.
	s.topic.Write(t, numbered(10, 20)...)
	r = s.start(t, passUnlabeled, func(t *Topic) { t.group += "-expired" })
	s.await(t, 20)
	r.stop(t)
	s.check(t, 20, 0)
}

// The first consumer stores the log's start, which the second one must not take for progress.
func TestWrongLabelStopsEachRestart(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	s.topic.Write(t, unlabeled(700)...)
	s.topic.Delete(t, 100)
	s.start(t, passUnlabeled).ends(t, `there is no column "n"`)
	s.start(t, passUnlabeled).ends(t, "records in a row cannot be used")
	if n := s.committed(t); n != 100 {
		t.Errorf("the offset %d is committed", n)
	}
}

func TestRestartWithoutLabelsStoresNoProgress(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	s.topic.Write(t, numbered(0, 10)...)
	r := s.start(t, passUnlabeled)
	s.awaitCommitted(t, 10)
	r.stop(t)
	before := maps.Clone(s.state.Positions)

	s.topic.Write(t, unlabeled(700)...)
	r = s.start(t, passUnlabeled)
	r.awaitLog(t, "check --label")
	r.awaitLog(t, "500 records in a row lack their label")
	r.stop(t)

	if n := s.committed(t); n != 10 || !maps.Equal(s.state.Positions, before) {
		t.Errorf("the offset %d is committed, and the model has moved from %v to %v", n, before, s.state.Positions)
	}
}

func TestHoldOfUnlabeledRecords(t *testing.T) {
	// Each letter is an offset of partition 0: a record is unlabeled, broken or learned, or the partition is revoked.
	// Capitals are the same for partition 1.
	reasons := map[rune]error{'u': UnlabeledError("no label"), 'b': errors.New("broken")}
	held := map[string]int64{"uuu": 0, "ubu": 0, "Uuu": 1, "uUR": 0, "uru": 2, "uul": 3, "uuL": 3, "luu": 3}

	for _, start := range []streak{{limit: DefaultMaxRejected, passUnlabeled: true, learnedBefore: true}, {limit: 5}, {limit: 0}} {
		for events, want := range held {
			s := start
			for offset, event := range events {
				x := &item{record: record{Record: &kgo.Record{Offset: int64(offset)}}}
				if unicode.IsUpper(event) {
					x.Partition = 1
				}
				event = unicode.ToLower(event)
				if reason := reasons[event]; reason != nil {
					x.reject(reason)
				}

				if event == 'r' {
					s = s.without(x.Partition)
				} else {
					s = s.after(x)
				}
			}

			if got := s.hold(0, int64(len(events))); got != want {
				t.Errorf("%s with the limit %d: may commit %d, want %d", events, start.limit, got, want)
			}
		}
	}
}
