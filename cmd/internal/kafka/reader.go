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

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const (
	// readerBudget is the number of bytes that all partitions of a reader may have in decoded records, and again in
	// compressed batches. Besides these, it decodes one batch at a time.
	readerBudget = 12 << 20
	// batchReserve is the number of further bytes for batches that exceed their partitions' shares. Without room there, such a
	// batch is fetched again for each part that is decoded. The readers of a join leave most of that memory to the outcomes.
	batchReserve, joinBatchReserve = 48 << 20, 12 << 20
	// orderPatience is how long a partition that cannot be read holds back the records of the others.
	orderPatience = 5 * time.Second
	// staleEnd is how long a partition that was at its end is assumed to have no record earlier than those of other partitions.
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
	skipsDeleted bool      // Whether the reader passes records that retention has deleted, and follows a truncation, instead of failing.
	lookahead    int       // How many records each cursor should have, as far as its budget permits.
	batchSize    int       // The size of the first batch in the latest fetch.
	// timeOf replaces the time of a record, and reports whether it could. It is nil if the records' timestamps are used.
	timeOf func(*record) (found bool, err error)

	fetching  context.Context
	cancel    func()
	fetches   sync.WaitGroup
	results   chan fetched
	polled    map[int32]time.Time // When the last fetch from each broker began.
	busy      map[int32]bool      // The brokers from which a fetch is running.
	throttled map[int32]time.Time // Until when each broker refuses fetches because of a quota.
}

// newReader returns a reader without partitions. The caller must call close.
func newReader(ctx context.Context, b brokers, name string) (*reader, error) {
	meta, err := b.describe(ctx, name)
	if err != nil {
		return nil, err
	}
	r := &reader{
		brokers: b, topicMetadata: meta, described: time.Now(), decompressor: b.OptValue(kgo.WithDecompressor).(kgo.Decompressor),
		lookahead: join.Lookahead, results: make(chan fetched), polled: map[int32]time.Time{}, busy: map[int32]bool{},
		throttled: map[int32]time.Time{},
	}
	r.fetching, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return r, nil
}

func (r *reader) close() {
	r.cancel()
	r.fetches.Wait()
}

// start is the place from which a partition is read.
type start struct {
	offset  int64
	lenient bool // Whether to begin at a later offset if retention has deleted this one.

	// These fields describe the records before the offset, as far as they are known, to detect a truncation.
	epoch leaderEpoch
	last  *positions.Bookmark
}

// seek reads a partition from an offset on, and drops the records that were already fetched from it.
func (r *reader) seek(number int32, from start) *cursor {
	r.drop(number)
	p := &cursor{number: number, next: from.offset, lenient: from.lenient, limit: math.MaxInt64, epochs: historyEndingIn(from.epoch), last: from.last}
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

// budget returns each cursor's share of readerBudget.
func (r *reader) budget() int { return readerBudget / len(r.cursors) }

// short reports whether a cursor should get more records.
func (r *reader) short(p *cursor) bool {
	return len(p.records) < r.lookahead && p.held < r.budget()/4 && !p.ended()
}

// refill decodes the next records of a partition that is short of them.
func (r *reader) refill(p *cursor) error {
	if len(p.batches) == 0 || !r.short(p) {
		return nil
	}
	if err := p.decode(r.name, r.decompressor, r.budget()); err != nil {
		return fmt.Errorf("read partition %d of %s at offset %d: %w", p.number, r.name, p.next, err)
	}
	if len(p.batches) > r.budget() && r.reserveExceeded() {
		p.batches = nil
	}
	return nil
}

// reserveExceeded reports whether the batches that exceed their partitions' shares need too much memory.
func (r *reader) reserveExceeded() bool {
	excess := 0
	for _, p := range r.cursors {
		excess += max(len(p.batches)-r.budget(), 0)
	}
	if r.topic.join.Outcomes != "" {
		return excess > joinBatchReserve
	}
	return excess > batchReserve
}

// prepare decodes records of a partition, and places the first one in time. That waits for a fetch if the record disagrees
// with the partition's clock, and the broker has the records that decide which of them is right.
func (r *reader) prepare(p *cursor) error {
	if err := r.refill(p); err != nil {
		return err
	}
	if p.placed || len(p.records) == 0 {
		return nil
	}

	for ; r.timeOf != nil && p.untimed > 0; p.untimed-- {
		i := len(p.records) - p.untimed
		found, err := r.timeOf(&p.records[i])
		if err != nil {
			return err
		}
		if !found && i > 0 {
			// The timestamp may be far from the times in the column, and would disturb the order.
			p.records[i].at = p.records[i-1].at
		}
	}

	lacksLookahead := len(p.records) < join.Lookahead && r.short(p) && p.behind() && !p.offline()
	if !lacksLookahead || p.clock.Agrees(p.records[0].at) {
		p.place()
	}
	return nil
}

// earliest returns the partition whose first record is the next one in time. It returns nil if there is none, and then
// reports whether a fetch is expected to bring one.
func (r *reader) earliest() (first *cursor, expected bool, err error) {
	oldestEnd := int64(math.MaxInt64)
	for _, p := range r.cursors {
		if err := r.prepare(p); err != nil {
			return nil, false, err
		}
		switch {
		case p.placed:
			if first == nil || p.head.Clock < first.head.Clock {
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
	if first != nil && min(first.head.Clock, first.records[0].decodedAt)-staleEnd.Milliseconds() > oldestEnd {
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

// await starts the fetches that are needed, and waits until one of them ends, or for a short time.
func (r *reader) await(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	r.launch(true)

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

// poll takes the results of the fetches that have ended, and starts those that are needed. It does not wait for any.
func (r *reader) poll(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	for {
		select {
		case result := <-r.results:
			if err := r.receive(ctx, result); err != nil {
				return err
			}
		default:
			r.launch(false)
			return nil
		}
	}
}

// written estimates how many records the topic has ever had, from the partitions that are read.
func (r *reader) written() float64 {
	var sum int64
	for _, p := range r.cursors {
		sum += p.lastStable
	}
	return float64(sum) * float64(len(r.partitions)) / float64(len(r.cursors))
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
	if throttle := result.throttle(); throttle > 0 {
		// Throttling is no failure of the partitions, so the merge continues to wait for them.
		r.throttled[result.broker] = time.Now().Add(throttle)
		return nil
	}

	for _, p := range result.cursors {
		if r.cursor(p.number) != p {
			// The partition has been dropped or moved during the fetch.
			continue
		}

		err := r.deliver(ctx, p, result)
		if err == nil && p.starved && result.empty() {
			// A broker that withholds records must not be asked again at full speed.
			err = errIncomplete
		}

		lost := errors.As(err, new(errOutOfRange)) || errors.As(err, new(errTruncated)) || errors.As(err, new(errDiverged))
		// Brokers report a failed read from tiered storage as an unknown error.
		retriable := err == nil || mayPass(err) || errors.Is(err, kerr.UnknownServerError)
		if lost {
			return err
		} else if !retriable {
			return fmt.Errorf("read %s: %w", r.name, err)
		}
		p.fail(err, result.began)
	}
	return nil
}

// deliver gives one partition its part of a fetch.
func (r *reader) deliver(ctx context.Context, p *cursor, result fetched) error {
	p.starved = false
	if p.last != nil {
		return r.compareLast(p, result)
	}
	if p.probe != nil {
		return p.examineProbe(result)
	}

	response, err := result.of(p.number)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return r.relocate(ctx, p)
	} else if err != nil {
		return err
	}

	if p.probe = p.offsetToProbe(response); p.probe != nil {
		return nil
	}
	err = p.truncation(r.name, response)
	if lost, certain := errors.AsType[errTruncated](err); certain && r.skipsDeleted {
		p.goBack(lost.from)
		return nil
	} else if err != nil {
		return err
	}

	p.accept(response, result.began)
	r.batchSize = cmp.Or(batchLength(p.batches), r.batchSize)
	return r.refill(p)
}

// relocate handles a fetch of an offset that the broker does not have. A broker that has just lost its leadership may be wrong.
func (r *reader) relocate(ctx context.Context, p *cursor) error {
	first, err := r.listOffsets(ctx, r.name, []int32{p.number}, logStart)
	if err != nil {
		return err
	}
	if mayMove := p.lenient || r.skipsDeleted; mayMove && p.next < first[p.number] {
		p.cut = true
		p.epochs = nil
		p.fetchedAt = 0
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
	// A broker also refuses an offset if it has never reached the epoch, as after its restore from a backup.
	unknownEpoch := p.epochs.before(p.next).wire() > meta.partitions[p.number].LeaderEpoch
	switch {
	case sameTopic && inRange && unknownEpoch:
		return errDiverged{r.name, p.number, p.next}
	case !sameTopic || inRange:
		return kerr.OffsetNotAvailable
	}
	return errOutOfRange{r.name, p.number, p.next}
}
