package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// readerBudget is the number of bytes that all partitions of a reader may have in decoded records, and again in
	// compressed batches. Besides these, it decodes one batch at a time.
	readerBudget = 12 << 20
	// orderPatience is how long a partition that cannot be read holds back the records of the others.
	orderPatience = 5 * time.Second
	// staleEnd is for how long a partition that was at its end counts as having no earlier record than another one.
	staleEnd = 2 * time.Second
	// longPoll is how long a broker may wait for records, and shortPoll the time between fetches that must not wait.
	longPoll, shortPoll = 500 * time.Millisecond, 100 * time.Millisecond
	// metadataPeriod is how often the metadata are read, unless a fetch has failed.
	metadataPeriod = 10 * time.Second
)

// reader reads partitions of a topic, and merges their records by time. It makes its own fetch requests, because the
// client's consumer limits only compressed bytes, and does not report whether a partition is at its end.
// It is not safe for concurrent use.
type reader struct {
	brokers
	topicMetadata
	decompressor kgo.Decompressor
	described    time.Time // When the metadata were read.
	cursors      []*cursor // The cursors are sorted by partition.
	complete     bool      // Whether no record may overtake a partition that cannot be read.

	fetching context.Context
	cancel   func()
	fetches  sync.WaitGroup
	results  chan fetched
	polled   map[int32]time.Time // When the last fetch from each broker began.
	busy     map[int32]bool      // The brokers from which a fetch is running.
}

// newReader returns a reader without partitions. close must follow.
func newReader(ctx context.Context, b brokers, name string) (*reader, error) {
	meta, err := b.describe(ctx, name)
	if err != nil {
		return nil, err
	}
	r := &reader{
		brokers: b, topicMetadata: meta, described: time.Now(), decompressor: b.OptValue(kgo.WithDecompressor).(kgo.Decompressor),
		results: make(chan fetched), polled: map[int32]time.Time{}, busy: map[int32]bool{},
	}
	r.fetching, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return r, nil
}

func (r *reader) close() {
	r.cancel()
	r.fetches.Wait()
}

// start is where a partition is read.
type start struct {
	offset  int64
	lenient bool // Whether to begin at a later offset if retention has deleted this one.
}

// seek reads a partition from an offset on, and drops what it has of it.
func (r *reader) seek(number int32, from start) *cursor {
	r.drop(number)
	p := &cursor{number: number, next: from.offset, lenient: from.lenient, limit: math.MaxInt64}
	i, _ := r.find(number)
	r.cursors = slices.Insert(r.cursors, i, p)
	return p
}

// drop ends the reading of a partition.
func (r *reader) drop(number int32) {
	if i, found := r.find(number); found {
		r.cursors = slices.Delete(r.cursors, i, i+1)
	}
}

func (r *reader) find(number int32) (index int, found bool) {
	return slices.BinarySearchFunc(r.cursors, number, func(p *cursor, number int32) int { return cmp.Compare(p.number, number) })
}

// cursor returns the cursor of a partition, or nil.
func (r *reader) cursor(number int32) *cursor {
	if i, found := r.find(number); found {
		return r.cursors[i]
	}
	return nil
}

// refill decodes the next records of a partition that has none.
func (r *reader) refill(p *cursor) error {
	if len(p.records) > 0 || len(p.batches) == 0 {
		return nil
	}
	if err := p.decode(r.name, r.decompressor, readerBudget/len(r.cursors)); err != nil {
		return fmt.Errorf("read partition %d of %s at offset %d: %w", p.number, r.name, p.next, err)
	}
	return nil
}

// earliest returns the partition whose first record is the next one in time. It returns nil if there is none, and then
// reports whether a fetch is expected to bring one.
func (r *reader) earliest() (first *cursor, expected bool, err error) {
	oldestEnd := int64(math.MaxInt64)
	for _, p := range r.cursors {
		if len(p.records) == 0 {
			if err := r.refill(p); err != nil {
				return nil, false, err
			}
		}
		switch {
		case len(p.records) > 0:
			if first == nil || p.records[0].at < first.records[0].at {
				first = p
			}
		case p.ended(), !r.complete && p.offline():
		case p.behind():
			return nil, true, nil
		default:
			oldestEnd = min(oldestEnd, p.fetchedAt)
		}
	}

	// A partition that was at its end some time ago may have received an earlier record since.
	if first != nil && first.records[0].at-staleEnd.Milliseconds() > oldestEnd {
		return nil, true, nil
	}
	return first, false, nil
}

// readError returns the error of a partition that has not been readable for some time, or nil.
func (r *reader) readError(patience time.Duration) error {
	for _, p := range r.cursors {
		if p.err != nil && time.Since(p.failing) > patience {
			return fmt.Errorf("read partition %d of %s: %w", p.number, r.name, p.err)
		}
	}
	return nil
}

// await starts the fetches that are needed, and waits for the end of one, or for a short time.
func (r *reader) await(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	r.launch()

	timer := time.NewTimer(shortPoll)
	defer timer.Stop()
	select {
	case result := <-r.results:
		return r.receive(ctx, result)
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil
}

// refresh reads the metadata again if they are old or doubtful.
func (r *reader) refresh(ctx context.Context) error {
	period := metadataPeriod
	if slices.ContainsFunc(r.cursors, func(p *cursor) bool { return p.err != nil }) {
		period = refetchPause
	}
	if time.Since(r.described) < period {
		return nil
	}
	meta, err := r.describe(ctx, r.name)
	if err != nil {
		return brokerFailure(err)
	}
	return r.adopt(meta)
}

// adopt uses later metadata, unless they are of another topic.
func (r *reader) adopt(meta topicMetadata) error {
	if meta.id != r.id {
		return fmt.Errorf("the topic %s has been deleted and created again: %w", r.name, errRestart)
	}
	r.topicMetadata = meta
	r.described = time.Now()
	return nil
}

// receive gives the partitions what a fetch has brought.
func (r *reader) receive(ctx context.Context, result fetched) error {
	delete(r.busy, result.broker)
	for _, p := range result.cursors {
		p.fetching = false
	}
	for _, p := range result.cursors {
		if r.cursor(p.number) != p {
			// The partition has been dropped or moved during the fetch.
			continue
		}

		response, err := result.of(p.number)
		if errors.Is(err, kerr.OffsetOutOfRange) {
			err = r.relocate(ctx, p)
		} else if err == nil {
			p.accept(response, result.began, readerBudget/len(r.cursors))
			err = r.refill(p)
		}
		if err == nil && p.starved && result.empty() { // so that a broker which withholds records is not asked at full speed
			err = errIncomplete
		}

		if _, deleted := errors.AsType[errOutOfRange](err); deleted {
			return err
		} else if err != nil && !mayPass(err) {
			return fmt.Errorf("read %s: %w", r.name, err)
		}
		p.fail(err, result.began)
	}
	return nil
}

// relocate handles a fetch of an offset that the broker does not have. A broker that has just lost its leadership may be wrong.
func (r *reader) relocate(ctx context.Context, p *cursor) error {
	first, err := r.listOffsets(ctx, r.name, []int32{p.number}, logStart)
	if err != nil {
		return err
	}
	if p.lenient && p.next < first[p.number] {
		p.next = first[p.number]
		return nil
	}

	end, err := r.listOffsets(ctx, r.name, []int32{p.number}, logEnd)
	if err != nil {
		return err
	}

	meta, err := r.describe(ctx, r.name)
	sameTopic := err == nil && meta.id == r.id
	inRange := first[p.number] <= p.next && p.next <= end[p.number]
	if !sameTopic || inRange {
		return kerr.OffsetNotAvailable
	}
	return errOutOfRange{r.name, p.number, p.next}
}
