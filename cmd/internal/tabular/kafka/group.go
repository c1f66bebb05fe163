package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Times of the group's protocol.
const (
	sessionTimeout   = 10 * time.Second // until others take the partitions of a consumer that was killed
	rebalanceTimeout = 5 * time.Minute  // which a batch must not take
)

// member is a process's membership in a consumer group, with the records that it has fetched.
type member struct {
	brokers
	log    *slog.Logger
	status *status
	work   context.Context // ends some time after a signal

	// mu is held from the start of a batch until its commit, so a rebalance happens between batches.
	mu      sync.Mutex
	queue   []*kgo.Record // fetched and not processed
	owned   map[int32]*partition
	lost    map[int32]*partition // as they were when the member lost them, for example while the brokers were away
	resumed bool                 // whether the group had processed records before a partition was assigned
	failure error                // that ends the consumer
	out     *output
}

// partition is the state of an assigned partition.
type partition struct {
	next        kgo.EpochOffset // of the first record that has not been processed
	committed   int64           // the offset of its last commit
	skip        int64           // records before this offset were processed before the partition was lost
	active      bool            // whether its last commit has markActive
	uncommitted int             // records that have been processed since the last commit
}

// join starts to join the group.
func (m *member) join(t *Topic) (err error) {
	m.mu.Lock() // the callbacks need the client
	defer m.mu.Unlock()
	m.owned, m.lost = map[int32]*partition{}, map[int32]*partition{}
	m.brokers, err = t.client(
		kgo.WithContext(m.work), kgo.ConsumerGroup(t.group), kgo.ConsumeTopics(t.Name), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second), kgo.RebalanceTimeout(rebalanceTimeout),
		// By default, the client delivers aborted records, and silently skips deleted ones. Without
		// the markers of transactions, the position would not reach the end.
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NoResetOffset().AtStart()), kgo.KeepControlRecords(),
		kgo.FetchMaxBytes(maxFetch), kgo.MaxDecompressBatchBytes(maxDecompressed), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { m.status.setJoined(true) }),
		kgo.OnOffsetsFetched(func(ctx context.Context, client *kgo.Client, r *kmsg.OffsetFetchResponse) error {
			return m.assign(ctx, brokers{client, t}, commitsIn(r))
		}),
		kgo.OnPartitionsRevoked(func(_ context.Context, _ *kgo.Client, all map[string][]int32) { m.release(all[t.Name], true) }),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, all map[string][]int32) {
			m.status.setJoined(false)
			m.release(all[t.Name], false)
		}),
	)
	return err
}

// assign takes over partitions, given the group's commits for them.
func (m *member) assign(ctx context.Context, b brokers, commits map[int32]commit) error {
	numbers := slices.Sorted(maps.Keys(commits))
	start, err := b.list(ctx, numbers, logStart)
	if err != nil {
		return err
	}
	end, err := b.list(ctx, numbers, logEnd)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range numbers {
		c := commits[p]
		if m.owned[p] != nil { // a rebalance has interrupted its assignment
			continue
		} else if c.Offset < 0 {
			c.EpochOffset = kgo.EpochOffset{Epoch: -1, Offset: start[p]}
		} else if m.resumed = m.resumed || c.processed(); c.Offset < start[p] || c.Offset > end[p] {
			m.failure = errOutOfRange{b.topic.Name, p, c.Offset}
			return m.failure
		}
		own := &partition{next: c.EpochOffset, committed: c.Offset, active: c.active()}
		if old := m.lost[p]; old != nil && c.active() && (c.Offset == old.committed || c.Offset == old.next.Offset) { // no other member has continued
			own, old.skip = old, old.next.Offset
		} else if c.active() {
			n := int(min(end[p]-c.Offset, maxBatch))
			m.status.repeated.Add(int64(n))
			m.log.Warn(fmt.Sprintf("the previous consumer of partition %d did not stop cleanly: up to %d records from offset %d may be repeated", p, n, c.Offset))
		}
		delete(m.lost, p)
		m.owned[p] = own
		m.status.advance(p, own.next.Offset)
	}
	if len(numbers) > 0 {
		m.log.Info(fmt.Sprintf("reading the partitions %v of %s in the group %s", slices.Sorted(maps.Keys(m.owned)), b.topic.Name, b.topic.group))
	}
	return nil
}

// release gives up partitions and their records. If the member is still in the group, it commits them first.
func (m *member) release(numbers []int32, inGroup bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var err error
	if inGroup {
		err = m.finish(numbers, false)
	}
	for _, p := range numbers {
		if own := m.owned[p]; own != nil && own.uncommitted > 0 {
			m.log.Warn(fmt.Sprintf("gave up partition %d without a commit, so another consumer would repeat %d records: %v",
				p, own.uncommitted, cmp.Or(err, errors.New("the group's session has ended"))))
		}
		if !inGroup || err != nil {
			m.lost[p] = cmp.Or(m.owned[p], m.lost[p])
		}
		delete(m.owned, p)
		m.status.forget(p)
	}
	m.queue = slices.DeleteFunc(m.queue, func(r *kgo.Record) bool { return m.owned[r.Partition] == nil })
}

// poll waits for records, and adds them to the queue.
func (m *member) poll(ctx context.Context) error {
	fetches := m.PollFetches(ctx)
	defer m.AllowRebalance()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.queue = slices.DeleteFunc(fetches.Records(), func(r *kgo.Record) bool { return r.Offset < m.owned[r.Partition].skip })
	for _, e := range fetches.Errors() {
		_, inGroup := errors.AsType[*kgo.ErrGroupSession](e.Err)
		_, truncated := errors.AsType[*kgo.ErrDataLoss](e.Err)
		switch own := m.owned[e.Partition]; {
		case ctx.Err() != nil || m.failure != nil:
		case errors.Is(e.Err, kerr.OffsetOutOfRange) && own != nil:
			m.failure = errOutOfRange{m.topic.Name, e.Partition, own.next.Offset}
		case truncated && own != nil: // the client continues where the log has diverged
			own.skip = 0
			m.log.Error(fmt.Sprintf("the brokers have lost records: %v", e.Err))
		case inGroup && !isPermanent(e.Err), isPassing(e.Err): // the client continues
			m.log.Warn(fmt.Sprintf("read %s: %v", m.topic.Name, e.Err))
		default:
			m.failure = fmt.Errorf("read %s in the group %s: %w", m.topic.Name, m.topic.group, e.Err)
		}
	}
	return m.failure
}

// isPassing reports whether the client can overcome the error of a fetch. It cannot if the topic is gone or corrupt.
func isPassing(err error) bool {
	_, network := errors.AsType[net.Error](err)
	damaged := errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.UnknownTopicID) || errors.Is(err, kerr.CorruptMessage)
	return network || errors.Is(err, io.EOF) || kerr.IsRetriable(err) && !damaged
}

// settle completes the last batch, and marks new partitions as active.
func (m *member) settle() error {
	var numbers []int32
	for p, own := range m.owned {
		if own.uncommitted > 0 || !own.active {
			numbers = append(numbers, p)
		}
	}
	return m.finish(numbers, true)
}

// finish writes the output, and then commits the positions in some partitions.
func (m *member) finish(numbers []int32, active bool) error {
	wanted := map[int32]kgo.EpochOffset{}
	for _, p := range numbers {
		if own := m.owned[p]; own != nil && (active || own.active) {
			wanted[p] = own.next
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	err := m.out.flush(m.work)
	if err != nil {
		return err
	}
	metadata := markOf(m.topic.since, active)
	ctx := kgo.PreCommitFnContext(m.work, func(r *kmsg.OffsetCommitRequest) error {
		for i := range r.Topics[0].Partitions {
			r.Topics[0].Partitions[i].Metadata = &metadata
		}
		return nil
	})
	m.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{m.topic.Name: wanted}, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, r *kmsg.OffsetCommitResponse, failed error) {
		if err = failed; err == nil {
			err = commitError(r)
		}
	})
	if err != nil {
		return fmt.Errorf("commit offsets: %w", err)
	}
	for p := range wanted {
		own := m.owned[p]
		own.committed, own.active, own.uncommitted = own.next.Offset, active, 0
	}
	return nil
}

// advance removes the first n records from the queue, which have been processed.
func (m *member) advance(n int) {
	for i, r := range m.queue[:n] {
		own := m.owned[r.Partition]
		own.next, own.uncommitted = kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset + 1}, own.uncommitted+1
		if i == n-1 || m.queue[i+1].Partition != r.Partition {
			m.status.advance(r.Partition, own.next.Offset)
		}
	}
	clear(m.queue[:n])
	m.queue = m.queue[n:]
}

// leave commits all partitions and leaves the group. It fails if records will be repeated.
func (m *member) leave() error {
	m.mu.Lock()
	err, repeated := m.finish(slices.Collect(maps.Keys(m.owned)), false), 0
	for _, own := range m.owned {
		repeated += own.uncommitted
	}
	clear(m.owned)
	m.mu.Unlock()
	ctx, cancel := context.WithTimeout(m.work, sessionTimeout)
	defer cancel()
	m.LeaveGroupContext(ctx) //nolint:errcheck // otherwise the session expires
	m.Close()
	if repeated > 0 {
		return fmt.Errorf("%d records will be repeated: %w", repeated, err)
	}
	return nil
}
