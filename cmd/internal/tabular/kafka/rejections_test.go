package kafka

import (
	"slices"
	"testing"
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
