package kafka

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestBacklogHasTheOrderOfTime(t *testing.T) {
	s := begin(t, 12)
	s.writeMinutes(t, 3000, 12)
	r := s.start(t)
	s.await(t, 3000)
	r.stop(t)
	if !slices.IsSorted(s.order) {
		t.Errorf("the order begins with %v", s.order[:50])
	}
}

// Each batch is several times a partition's share of the budget, and compresses to almost nothing.
func TestReaderStaysWithinItsBudget(t *testing.T) {
	const partitions, each = 40, 90
	s := begin(t, partitions)
	var all []*kgo.Record
	first, filler := time.Now().Add(-time.Hour), strings.Repeat("x", 10_000)
	for n := range partitions * each {
		all = append(all, &kgo.Record{Value: fmt.Appendf(nil, "%d %s", n, filler), Partition: int32(n % partitions), Timestamp: first.Add(time.Duration(n) * time.Millisecond)})
	}
	s.cluster.Compress(t)
	s.topic.WriteRecords(t, all...)
	topic, _ := New(s.topic.URL, Options{})
	b, err := topic.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	r, err := newReader(t.Context(), b, topic.Name)
	if err != nil {
		t.Fatal(err)
	}
	defer r.close()
	for _, number := range r.numbers() {
		r.seek(number, start{})
	}
	for n := 0; n < len(all); {
		p, _, err := r.earliest()
		if p == nil && err == nil {
			err = r.await(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		if p == nil {
			continue
		}
		held := 0
		for _, p := range r.cursors {
			held += len(p.records) * len(filler)
		}
		if got := p.take(); string(got.Value) != string(all[n].Value) || held > readerBudget {
			t.Fatalf("record %d is %.10s, with %d bytes in memory", n, got.Value, held)
		}
		n++
	}
}

// The reader decodes batches one by one, so it must remember that an aborted transaction has ended.
func TestProducerAbortsAndCommits(t *testing.T) {
	s := begin(t, 1)
	s.topic.Transactions(t, map[bool][]string{false: numbered(100, 110), true: numbered(0, 3)}, false, true, false, true)
	s.topic.Write(t, numbered(3, 4)...)
	s.start(t)
	s.awaitCommitted(t, 31)
	if got := readAll(t, s.topic, ""); !slices.Equal(got, []int{0, 1, 2, 0, 1, 2, 3}) {
		t.Errorf("got %v", got)
	}
}
