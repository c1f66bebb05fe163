package kafka

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

// joining returns the option for outcomes that count within a time.
func joining(clicks *kafkatest.Topic, within time.Duration) func(*Topic) {
	return func(t *Topic) {
		t.join = join.Options{Outcomes: clicks.Name, On: join.ParsePair("n=view"), Label: "y", Otherwise: "no", Within: within}
	}
}

func view(n int, at time.Time) *kgo.Record {
	return &kgo.Record{Value: fmt.Appendf(nil, `{"n": %d}`, n), Timestamp: at}
}

func click(n int, at time.Time, partition int32) *kgo.Record {
	return &kgo.Record{Value: fmt.Appendf(nil, `{"view": "%d"}`, n), Timestamp: at, Partition: partition}
}

func TestJoin(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	clicks, first := s.cluster.Topic(t, 3), time.Now().Add(-48*time.Hour)
	at := func(minutes float64) time.Time { return first.Add(time.Duration(minutes * float64(time.Minute))) }
	s.topic.WriteRecords(t, view(1, at(0)), view(2, at(1)), view(3, at(2)), view(4, at(3)), view(5, at(600)),
		view(6, at(-600)), // long before its neighbors
		view(7, at(601)), view(8, time.Now()))
	clicks.WriteRecords(t, click(6, at(-595), 0), click(1, at(-0.5), 0), click(2, at(10.9), 1), click(2, at(11), 0),
		click(3, at(12.1), 1), // late
		click(4, at(-5), 1),   // too early
		click(9, at(20), 1), click(7, at(602), 0), click(8, time.Now(), 0))
	r := s.start(t, joining(clicks, 10*time.Minute))
	s.awaitCommitted(t, 7)
	s.awaitMetric(t, r, "lag_records", 0)
	s.awaitMetric(t, r, "joined_records_total", 4)
	for kind, n := range map[string]int{"joined": 4, "early": 1, "late": 1, "repeated": 1, "unmatched": 1, "unusable": 0} {
		s.awaitMetric(t, r, kind+"_outcomes_total", n)
	}
	r.stop(t)
	r.awaitLog(t, "4 joined, 1 early, 1 late, 1 repeated, 0 unusable, 2 unmatched")
	if want := map[int]string{1: "yes", 2: "yes", 3: "no", 4: "no", 5: "no", 6: "yes", 7: "yes"}; !maps.Equal(s.labels, want) {
		t.Errorf("the labels are %v", s.labels)
	}

	topic, _ := New(s.topic.URL, Options{})
	joining(clicks, 10*time.Minute)(topic)
	rows, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: table.Memory}, nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	labels := map[int]string{}
	for _, row := range rows.First.All {
		labels[int(row.Values[0].Number)] = row.Values[1].Text
	}
	if reached := Reached(rows).Ranges[0].To.Offset; !maps.Equal(labels, s.labels) || reached != 7 {
		t.Errorf("the table has %v, up to offset %d", labels, reached)
	}
}

// An event with a click is learned as late as one without, or the model would see too many clicks.
func TestEventWaitsForItsWindow(t *testing.T) {
	s := begin(t, 1)
	clicks := s.cluster.Topic(t, 2)
	r := s.start(t, joining(clicks, 3*time.Second))
	r.awaitLog(t, "reading the partitions")
	now := time.Now()
	clicks.WriteRecords(t, click(1, now, 1))
	s.topic.WriteRecords(t, view(1, now), view(2, now))
	s.await(t, 1)
	if waited := time.Since(now); waited < 3*time.Second {
		t.Errorf("an event was learned after %v", waited)
	}
	s.await(t, 2)
	r.stop(t)
	if !maps.Equal(s.labels, map[int]string{1: "yes", 2: "no"}) {
		t.Errorf("the labels are %v", s.labels)
	}
}

func TestUnreadableOutcomesStopTheConsumer(t *testing.T) {
	s := begin(t, 1)
	clicks := s.cluster.Topic(t, 1)
	s.topic.WriteRecords(t, view(1, time.Now().Add(-time.Hour)))
	clicks.Write(t, slices.Repeat([]string{`{"id": 1}`}, 5)...)
	s.start(t, joining(clicks, time.Minute)).ends(t, `the outcome has no id in the column "view"`)
	s.check(t, 0, 0)
}

func TestEventsOlderThanTheOutcomesGetNoLabel(t *testing.T) {
	s := begin(t, 1)
	clicks, first := s.cluster.Topic(t, 1), s.writeMinutes(t, 10, 1)
	for n := range 10 {
		clicks.WriteRecords(t, click(n, first.Add(time.Duration(n)*time.Minute), 0))
	}
	clicks.Delete(t, 6)
	r := s.start(t, joining(clicks, time.Second))
	s.awaitCommitted(t, 10)
	r.stop(t)
	// The first outcome that remains might have a wrong time, so the second one dates the cut.
	if !slices.Equal(s.order, []int{8, 9}) || !r.logged("retention has deleted the outcomes") {
		t.Errorf("learned %v with %v", s.order, s.labels)
	}
}

// traffic is a view for every second from some time yesterday on. Each view with an even number is clicked at once.
type traffic struct {
	*scene
	clicks *kafkatest.Topic
	first  time.Time
}

func beginTraffic(t *testing.T) traffic {
	s := begin(t, 1)
	s.store("m")
	return traffic{s, s.cluster.Topic(t, 2), time.Now().Add(-24 * time.Hour)}
}

func (s traffic) at(n int) time.Time { return s.first.Add(time.Duration(n) * time.Second) }

func (s traffic) writeViews(t *testing.T, from, to int) {
	var all []*kgo.Record
	for n := from; n < to; n++ {
		all = append(all, view(n, s.at(n)))
	}
	s.topic.WriteRecords(t, all...)
}

func (s traffic) writeClicks(t *testing.T, from, to int) {
	var all []*kgo.Record
	for n := from; n < to; n += 2 {
		all = append(all, click(n, s.at(n), 0))
	}
	s.clicks.WriteRecords(t, all...)
}

// checkLabels checks that n views were learned, each once and with its true label.
func (s traffic) checkLabels(t *testing.T, n int) {
	t.Helper()
	s.check(t, n, 0)
	for number, label := range s.labels {
		if (label == "yes") != (number%2 == 0) {
			t.Fatalf("the view %d is learned as %s", number, label)
		}
	}
}

// snapshotRows returns how many rows a snapshot of the views has.
func (s traffic) snapshotRows(t *testing.T) int {
	t.Helper()
	topic, _ := New(s.topic.URL, Options{})
	joining(s.clicks, time.Minute)(topic)
	rows, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: table.Memory}, nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	return len(rows.First)
}

func TestSilenceHoldsEventsBack(t *testing.T) {
	const covered = 500 - 61 // The windows of these views close before the last click.
	s := beginTraffic(t)
	s.writeViews(t, 0, 1000)
	s.writeClicks(t, 0, 500)
	if n := s.snapshotRows(t); n != covered {
		t.Errorf("the snapshot has %d rows", n)
	}

	// A restart lets no event through.
	for range 2 {
		r := s.start(t, joining(s.clicks, time.Minute))
		r.awaitPage(t, "/readyz", "has no outcomes since")
		s.awaitMetric(t, r, "outcomes_silent", 1)
		s.awaitMetric(t, r, "lag_records", 1000-covered)
		r.stop(t)
		s.checkLabels(t, covered)
	}

	s.start(t, joining(s.clicks, time.Minute), func(t *Topic) { t.join.IgnoreSilence = true })
	s.await(t, 1000)
}

// More events are left out than would stop a consumer if they were unusable.
func TestLostOutcomesLeaveTheirEventsOut(t *testing.T) {
	const leftOut = 61 + 700 + 6 // The windows of these views reach into the gap.
	s := beginTraffic(t)
	s.writeViews(t, 0, 1500)
	s.writeClicks(t, 0, 400)
	s.writeClicks(t, 1100, 1500)
	r := s.start(t, joining(s.clicks, time.Minute))
	s.awaitCommitted(t, 1500)
	s.awaitMetric(t, r, "left_out_records_total", leftOut)
	r.stop(t)
	s.checkLabels(t, 1500-leftOut)
}

func TestAllOutcomesHaveExpired(t *testing.T) {
	s := beginTraffic(t)
	s.writeViews(t, 0, 100)
	s.writeClicks(t, 0, 100)
	s.clicks.Delete(t, 50)
	r := s.start(t, joining(s.clicks, time.Minute))
	s.awaitCommitted(t, 100)
	r.stop(t)
	s.checkLabels(t, 0)
}

func TestFutureEventHidesNoLag(t *testing.T) {
	s := beginTraffic(t)
	s.writeViews(t, 0, 10)
	s.topic.WriteRecords(t, view(10, time.Now().Add(30*time.Minute)))
	s.writeViews(t, 11, 100)
	s.writeClicks(t, 0, 100)
	s.setFailure(away)
	r := s.start(t, joining(s.clicks, 2*time.Hour))
	s.awaitMetric(t, r, "lag_records", 100)
	s.setFailure(nil)
	s.awaitCommitted(t, 100)
	r.stop(t)
	s.checkLabels(t, 99)
}

func TestOutcomesAfterTheirEventsAreReported(t *testing.T) {
	s := beginTraffic(t)
	s.writeViews(t, 0, 40)
	s.writeClicks(t, 0, 20)
	r := s.start(t, joining(s.clicks, time.Minute))
	s.awaitCommitted(t, 40)
	s.writeClicks(t, 20, 40)
	s.clicks.Write(t, `{"renamed": 1}`)
	s.awaitMetric(t, r, "missed_outcomes_total", 10)
	s.awaitMetric(t, r, "unusable_outcomes_total", 1)
	r.awaitLog(t, "after their events had been learned")
}

func TestTimeInAColumn(t *testing.T) {
	s := beginTraffic(t)
	values := []string{`{"n": 1000}`, `{"n": 1002, "time": "2200-01-01T00:00:00Z"}`}
	for n := range 100 {
		values = append(values, fmt.Sprintf(`{"n": %d, "time": %d}`, n, s.at(n).UnixMilli()))
	}
	s.topic.Write(t, values...)
	s.writeClicks(t, 0, 98)
	s.clicks.Write(t, fmt.Sprintf(`{"view": 98, "clicked_at": %d}`, s.at(98).UnixMilli()))

	r := s.start(t, joining(s.clicks, time.Minute), func(t *Topic) { t.join.Time = join.ParsePair("time=clicked_at") })
	s.awaitCommitted(t, 102)
	r.awaitLog(t, `the event has no time in the column "time"`)
	r.awaitLog(t, "is after the record's timestamp")
	r.stop(t)
	s.checkLabels(t, 100)
}
