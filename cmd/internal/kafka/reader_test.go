package kafka

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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
	r := s.openReader(t)
	for n := range all {
		p := awaitEarliest(t, r)
		held := 0
		for _, p := range r.cursors {
			held += len(p.records) * len(filler)
		}
		if got := p.take(); string(got.Value) != string(all[n].Value) || held > readerBudget {
			t.Fatalf("record %d is %.10s, with %d bytes in memory", n, got.Value, held)
		}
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

// openReader returns a reader at the start of all partitions, whose client has some options.
func (s *scene) openReader(t *testing.T, options ...kgo.Opt) *reader {
	topic, _ := New(s.topic.URL, Options{})
	topic.security = options
	b, err := topic.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	r, err := newReader(t.Context(), b, topic.Name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.close)
	for _, number := range r.numbers() {
		r.seek(number, start{})
	}
	return r
}

// awaitEarliest returns the cursor with the next record.
func awaitEarliest(t *testing.T, r *reader) *cursor {
	for {
		p, _, err := r.earliest()
		if p != nil {
			return p
		}
		if err == nil {
			err = r.await(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Under a quota, Apache Kafka answers with only the time for which the client must wait.
func TestThrottledPartitionsAreAvailable(t *testing.T) {
	s := imitated(t, 2, kfake.NumBrokers(1))
	s.topic.Write(t, numbered(0, 10)...)
	s.cluster.Fake.ControlKey(kmsg.Fetch.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.ThrottleMillis = 100
		return response, nil, true
	})

	r := s.openReader(t)
	for !r.cursor(0).located() {
		if err := cmp.Or(r.await(t.Context()), r.cursor(0).err); err != nil {
			t.Fatal(err)
		}
	}
	if len(r.throttled) != 1 || len(r.cursor(0).records) != 5 {
		t.Errorf("%d brokers have throttled, and %d records were read", len(r.throttled), len(r.cursor(0).records))
	}
}

// byteCounter is a hook that counts what a client receives.
type byteCounter struct{ atomic.Int64 }

func (c *byteCounter) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, n int, _, _ time.Duration, _ error) {
	c.Add(int64(n))
}

// Each partition has one batch of about three times its share of the budget, which does not compress.
func TestLargeBatchesAreFetchedOnce(t *testing.T) {
	const partitions, each, length = 64, 12, 50_000
	s := imitated(t, partitions)
	first := time.Now().Add(-time.Hour)
	values := make([]byte, each*length)
	rand.Read(values)
	for partition := range int32(partitions) {
		var batch []*kgo.Record
		for value := range slices.Chunk(values, length) {
			batch = append(batch, &kgo.Record{Value: value, Partition: partition, Timestamp: first.Add(time.Duration(len(batch)) * time.Second)})
		}
		s.topic.WriteRecords(t, batch...)
	}

	var received byteCounter
	r := s.openReader(t, kgo.WithHooks(&received))
	for range partitions * each {
		awaitEarliest(t, r).take()
	}
	if ratio := float64(received.Load()) / (partitions * each * length); ratio > 1.5 {
		t.Errorf("the topic was fetched %.1f times", ratio)
	}
}
