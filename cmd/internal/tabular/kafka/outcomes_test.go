package kafka

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/join"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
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
	r.stop(t)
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
	if !slices.Equal(s.order, []int{6, 7, 8, 9}) || !r.logged("retention has deleted the outcomes") {
		t.Errorf("learned %v with %v", s.order, s.labels)
	}
}
