package kafka

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file makes the requests of a reader: one at a time for each broker.

const (
	// Limits of the compressed bytes in a response, unless a single batch is larger.
	maxFetch, maxPartitionFetch = 4 << 20, 1 << 20
	// maxFetches limits the responses in memory that are not waiting for new records.
	maxFetches = 4
	// refetchPause is the time after a failed fetch of a partition.
	refetchPause = 250 * time.Millisecond
	// storageWait is how long a broker may take to get records from tiered storage. Before Kafka 3.8, the waiting time of a
	// fetch limits that. A broker answers as soon as it has the records.
	storageWait = 10 * time.Second
)

// fetched is the result of a request.
type fetched struct {
	broker   int32
	cursors  []*cursor // The partitions that were requested.
	began    time.Time
	response *kmsg.FetchResponse
	err      error
}

// of returns the response for a partition.
func (f fetched) of(number int32) (*kmsg.FetchResponseTopicPartition, error) {
	if f.err != nil {
		return nil, f.err
	}
	for _, topic := range f.response.Topics {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; p.Partition == number {
				return p, kerr.ErrorForCode(p.ErrorCode)
			}
		}
	}
	return nil, cmp.Or(kerr.ErrorForCode(f.response.ErrorCode), errIncomplete)
}

// throttle returns for how long a broker refuses fetches because the client has exceeded its quota, or 0. Such a response
// has no partitions.
func (f fetched) throttle() time.Duration {
	if f.err != nil || f.response.ErrorCode != 0 || len(f.response.Topics) > 0 {
		return 0
	}
	return time.Duration(f.response.ThrottleMillis) * time.Millisecond
}

// empty reports whether the response has no batch.
func (f fetched) empty() bool {
	return !slices.ContainsFunc(f.cursors, func(p *cursor) bool {
		response, _ := f.of(p.number) // a partition with an error has no response
		return response != nil && len(response.RecordBatches) > 0
	})
}

// demand is what the partitions of one broker need.
type demand struct {
	short   []*cursor // The partitions that need records.
	behind  bool      // Whether the broker has records for one of the short partitions.
	holding bool      // Whether a partition still has records, so that it may soon need a fetch.
}

// launch starts a request for each idle broker with partitions that are short of records. A broker may only hold the
// request as a long poll if awaited is set, because that also delays the fetches of other readers on the connection.
func (r *reader) launch(awaited bool) {
	now := time.Now()
	demands := map[int32]demand{}
	for _, p := range r.cursors {
		metadata, known := r.partitions[p.number]
		d := demands[metadata.Leader]
		d.holding = d.holding || len(p.records)+len(p.batches) > 0
		switch {
		case len(p.batches) > 0 || !r.short(p):
		case p.fetching || now.Before(p.retry):
		case !known || metadata.Leader < 0:
			p.fail(kerr.LeaderNotAvailable, now)
		default:
			d.short = append(d.short, p)
			d.behind = d.behind || p.behind()
		}
		demands[metadata.Leader] = d
	}

	for broker, d := range demands {
		switch {
		case len(d.short) == 0 || r.busy[broker] || now.Before(r.throttled[broker]):
		case d.behind && r.backlogFetches() >= maxFetches:
		case slices.ContainsFunc(d.short, (*cursor).overdue):
			r.fetch(broker, d.short, storageWait)
		case d.behind:
			r.fetch(broker, d.short, 0)
		case awaited && !d.holding:
			r.fetch(broker, d.short, longPoll)
		case now.Sub(r.polled[broker]) >= shortPoll:
			// A long poll would block the broker for the partitions that run empty meanwhile.
			r.fetch(broker, d.short, 0)
		}
	}
}

// backlogFetches returns the number of healthy brokers from which a backlog is being fetched.
func (r *reader) backlogFetches() int {
	leaders := map[int32]bool{}
	for _, p := range r.cursors {
		if p.fetching && p.behind() && p.err == nil {
			leaders[r.partitions[p.number].Leader] = true
		}
	}
	return len(leaders)
}

// fetch starts a request that a broker may hold for some time until it has records.
func (r *reader) fetch(broker int32, cursors []*cursor, wait time.Duration) {
	// A broker fills its response from the first partition on, and only the first one can get an oversized batch.
	slices.SortStableFunc(cursors, func(a, b *cursor) int { return cmp.Compare(a.servedAt, b.servedAt) })

	// A partition asks for room for a typical batch, because a broker sends a useless part of one that does not fit.
	maxBytes := min(max(r.budget(), r.batchSize+r.batchSize/8), maxPartitionFetch)
	topic := kmsg.FetchRequestTopic{Topic: r.name, TopicID: r.id}
	for _, p := range cursors {
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition = p.number
		switch {
		case p.last != nil:
			one.FetchOffset = p.last.Offset
		case p.probe != nil:
			one.FetchOffset = *p.probe
		default:
			one.FetchOffset, one.LastFetchedEpoch = p.next, p.epochs.before(p.next).wire()
		}
		one.CurrentLeaderEpoch = r.partitions[p.number].LeaderEpoch
		one.PartitionMaxBytes = int32(maxBytes)
		topic.Partitions = append(topic.Partitions, one)
		p.fetching = true
	}

	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes = 1, maxFetch
	if wait == 0 {
		// A request with MinBytes 0 is not held either, and can have a long waiting time. With a short one, Kafka 3.7
		// would interrupt a read from tiered storage, after which it can fail all further reads of that segment.
		request.MinBytes, wait = 0, storageWait
	}
	request.MaxWaitMillis = int32(wait.Milliseconds())
	request.IsolationLevel = readCommitted
	request.SessionEpoch = -1 // The request uses no fetch session.
	request.Topics = []kmsg.FetchRequestTopic{topic}

	result := fetched{broker: broker, cursors: cursors, began: time.Now()}
	r.busy[broker] = true
	r.polled[broker] = result.began
	r.fetches.Go(func() {
		ctx, cancel := context.WithTimeout(r.fetching, requestTimeout)
		defer cancel()
		result.response, result.err = request.RequestWith(ctx, r.Broker(int(broker)))
		select {
		case r.results <- result:
		case <-r.fetching.Done():
		}
	})
}
