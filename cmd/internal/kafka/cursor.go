package kafka

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// record is a record of a topic. Its times are in milliseconds.
type record struct {
	*kgo.Record
	at        int64 // The timestamp, or the time in the column of --time.
	decodedAt int64
	invalid   error // Why the column of --time cannot be used, or nil.
}

// size returns about how much memory a record needs.
func size(r *kgo.Record) int {
	const overhead, headerOverhead = 200, 48
	n := len(r.Key) + len(r.Value) + overhead
	for _, h := range r.Headers {
		n += len(h.Key) + len(h.Value) + headerOverhead
	}
	return n
}

// cursor is a reader's state in one partition.
//
// The decoded records come first, then the fetched batches, and then what only the broker has. next is the offset between
// the first two, so batches can be dropped at any time, and fetched again. No fetch runs while there are batches.
type cursor struct {
	gaps positions.Gaps // The offsets whose records are not read.

	number  int32
	records []record
	next    int64
	batches []byte
	aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction // The aborted transactions in batches.
	lenient bool                                                 // Whether next may move to the log's start. The first successful fetch clears it.
	limit   int64                                                // Records from this offset on are not read.
	cut     bool                                                 // Whether next has moved past records that retention has deleted.
	held    int                                                  // The size of the records in bytes.
	untimed int                                                  // How many of the last records still need the time in the column of --time.

	epochs     epochHistory
	last       *positions.Bookmark // A record before next that is fetched and compared first, or nil.
	probe      *int64              // An offset before next that is fetched first because the broker lacks its epoch, or nil.
	replaced   bool                // Whether the broker has a different record at the offset of last, or from that of probe on.
	unverified bool                // Whether the partition must still be fetched to detect a truncation, even if next is at the limit.

	clock  join.Clock
	head   join.Event // The place of the first record in time, if placed is set.
	placed bool

	// These fields describe the last successful fetch. Times are in milliseconds, and 0 if there was none.
	logStart, lastStable, highWatermark int64

	fetchedAt int64 // When the fetch began.
	servedAt  int64 // When a fetch last brought batches.
	starved   bool  // Whether the fetch brought no batch although the broker has some.

	fetching bool      // Whether a fetch is running.
	err      error     // The error of the last fetch, or nil.
	failing  time.Time // When the first of the failed fetches began.
	retry    time.Time // No fetch begins before this time.
}

// position returns the offset of the next record.
func (p *cursor) position() int64 {
	if len(p.records) > 0 {
		return p.records[0].Offset
	}
	return p.next
}

// take removes the first record.
func (p *cursor) take() record {
	first := p.records[0]
	p.records[0] = record{}
	p.records = p.records[1:]
	p.held -= size(first.Record)
	if p.placed {
		p.clock.Pass(p.head)
		p.placed = false
	}
	return first
}

// place sets head, the first record's place in time.
func (p *cursor) place() {
	first := p.records[0]
	times := append(make([]int64, 0, join.Lookahead), first.at)
	if !p.clock.Agrees(first.at) {
		for _, r := range p.records[1:min(len(p.records), join.Lookahead)] {
			times = append(times, r.at)
		}
	}
	p.head = p.clock.Place(times, first.decodedAt)
	p.placed = true
}

// located reports whether a broker has confirmed that the partition has the offset.
func (p *cursor) located() bool { return p.fetchedAt != 0 }

// behind reports whether there may be records to fetch.
func (p *cursor) behind() bool { return !p.located() || p.next < p.lastStable }

// ended reports whether all records before the limit have been decoded.
func (p *cursor) ended() bool { return p.next >= p.limit && !p.unverified }

// overdue reports whether the broker should already have records for the next fetch, so that any wait is for tiered storage.
func (p *cursor) overdue() bool {
	knownBehind := p.located() && p.behind()
	storageFailed := errors.Is(p.err, kerr.UnknownServerError)
	return p.starved || knownBehind || storageFailed
}

// offline reports whether fetches have failed for so long that the other partitions no longer wait for this one.
func (p *cursor) offline() bool { return p.err != nil && time.Since(p.failing) > orderPatience }

// fail records the error of a fetch, or nil after a success. began is when the fetch began.
func (p *cursor) fail(err error, began time.Time) {
	if p.err == nil {
		p.failing = began
	}
	p.err = err
	if err != nil {
		p.retry = time.Now().Add(refetchPause)
	}
}

// batchLength returns the length of the first batch in some bytes, or 0 if it is incomplete.
func batchLength(b []byte) int {
	const header = 12 // A batch begins with its offset and the length of its rest.
	if len(b) <= header {
		return 0
	}
	n := header + int64(binary.BigEndian.Uint32(b[8:]))
	if n > int64(len(b)) {
		return 0
	}
	return int(n)
}

// accept keeps the first batch of a response, and further complete ones within maxPartitionFetch.
func (p *cursor) accept(response *kmsg.FetchResponseTopicPartition, began time.Time) {
	p.fetchedAt = began.UnixMilli()
	p.logStart, p.lastStable, p.highWatermark = response.LogStartOffset, response.LastStableOffset, response.HighWatermark
	p.lenient, p.unverified = false, false

	all := response.RecordBatches
	kept := batchLength(all)
	for n := batchLength(all[kept:]); n > 0 && kept+n <= maxPartitionFetch; n = batchLength(all[kept:]) {
		kept += n
	}
	p.batches = bytes.Clone(all[:kept])
	p.aborted = response.AbortedTransactions
	p.starved = kept == 0 && p.behind()
	if kept > 0 {
		p.servedAt = p.fetchedAt
	}
}

// decode decodes batches until the records fill a budget. It keeps at least one record. The rest of a large batch is
// decoded again later.
func (p *cursor) decode(topic string, decompressor kgo.Decompressor, budget int) error {
	now := time.Now().UnixMilli()
	for left := budget - p.held; left > budget/2 && len(p.batches) > 0 && !p.ended(); {
		n := batchLength(p.batches)
		options := kgo.ProcessFetchPartitionOpts{
			Topic: topic, Partition: p.number, Offset: p.next, IsolationLevel: kgo.ReadCommitted(), KeepControlRecords: true,
		}
		batch := kmsg.FetchResponseTopicPartition{Partition: p.number, RecordBatches: p.batches[:n], AbortedTransactions: p.aborted}
		decoded, next := kgo.ProcessFetchPartition(options, &batch, decompressor, nil)
		if decoded.Err != nil {
			p.batches = nil
			return decoded.Err
		}

		p.epochs.add(batchEpoch(p.batches[:n]), p.next)
		kept, used := fit(decoded.Records, left)
		if len(kept) < len(decoded.Records) {
			p.add(kept, decoded.Records[len(kept)].Offset, now)
			break
		}
		p.add(kept, next, now)
		p.batches = p.batches[n:]
		left -= used
	}
	if len(p.batches) == 0 || p.ended() {
		p.batches = nil
	}
	return nil
}

// fit returns the first records of a batch that are within a budget, at least one, and their size. If it leaves
// some out, it returns copies, so that the batch can be freed.
func fit(batch []*kgo.Record, budget int) (kept []*kgo.Record, used int) {
	n := 0
	for ; n < len(batch) && (n == 0 || used+size(batch[n]) <= budget); n++ {
		used += size(batch[n])
	}
	if n == len(batch) {
		return batch, used
	}

	for _, r := range batch[:n] {
		own := *r
		own.Key, own.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		own.Headers = nil
		for _, h := range r.Headers {
			own.Headers = append(own.Headers, kgo.RecordHeader{Key: string([]byte(h.Key)), Value: bytes.Clone(h.Value)})
		}
		kept = append(kept, &own)
	}
	return kept, used
}

// add appends the records up to an offset, without the markers of transactions.
func (p *cursor) add(records []*kgo.Record, next, now int64) {
	for _, r := range records {
		switch {
		case r.Attrs.IsControl():
			// The marker ends a transaction, so the producer's later batches are not part of it.
			p.aborted = slices.DeleteFunc(p.aborted, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
				return t.ProducerID == r.ProducerID && t.FirstOffset <= r.Offset
			})
		case r.Offset < p.limit && !p.gaps.Contain(r.Offset):
			p.records = append(p.records, record{Record: r, at: r.Timestamp.UnixMilli(), decodedAt: now})
			p.held += size(r)
			p.untimed++
			p.placed = false
		}
	}
	p.next = max(p.next, next)
}
