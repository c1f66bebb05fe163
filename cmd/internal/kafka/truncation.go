package kafka

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file detects that a partition has lost the end of its log, as after a power failure or an unclean election.
// Other records then get offsets that a reader has passed already.
//
// Each fetch names the leader epoch of the record before its offset, from which the broker determines where its
// log diverges. A reader that resumes a partition also compares the model's last record with the one at that
// offset, because not every position has an epoch, and not every broker checks it.
//
// A broker may also lack an epoch without any loss. A new replica learns the epochs from the batches that it copies, and
// compaction can have removed all batches of one.

// leaderEpoch numbers the term of the leader that has written a batch. The zero value is an unknown epoch.
type leaderEpoch struct {
	number int32
	known  bool
}

// epochFromWire converts a value of Kafka's protocol, in which an unknown epoch is negative.
func epochFromWire(number int32) leaderEpoch {
	if number < 0 {
		return leaderEpoch{}
	}
	return leaderEpoch{number, true}
}

// wire is the inverse of epochFromWire.
func (e leaderEpoch) wire() int32 {
	if !e.known {
		return -1
	}
	return e.number
}

// batchEpoch returns the epoch of a complete batch. The formats from before Kafka 0.11 have none.
func batchEpoch(batch []byte) leaderEpoch {
	const epochAt, formatAt, firstWithEpoch = 12, 16, 2
	if len(batch) <= formatAt || batch[formatAt] < firstWithEpoch {
		return leaderEpoch{}
	}
	return epochFromWire(int32(binary.BigEndian.Uint32(batch[epochAt:])))
}

// batchOffset returns the first offset of a complete batch.
func batchOffset(batch []byte) int64 { return int64(binary.BigEndian.Uint64(batch)) }

// epochHistory has the epochs of the records that a cursor has passed, in the order of their offsets.
type epochHistory []epochStart

type epochStart struct {
	epoch  leaderEpoch
	offset int64
}

// historyEndingIn returns the history of a cursor that knows only the epoch of the record before its start.
func historyEndingIn(e leaderEpoch) epochHistory { return epochHistory{{e, math.MinInt64}} }

// add records the epoch of the records from an offset on.
func (h *epochHistory) add(e leaderEpoch, offset int64) {
	if e != h.before(math.MaxInt64) {
		*h = append(*h, epochStart{e, offset})
	}
}

// before returns the epoch of the record before an offset.
func (h epochHistory) before(offset int64) leaderEpoch {
	for _, s := range slices.Backward(h) {
		if s.offset < offset {
			return s.epoch
		}
	}
	return leaderEpoch{}
}

// endOf returns the offset at which the records of later epochs begin. It is only known if the history reaches back to that
// epoch, or to an earlier one.
func (h epochHistory) endOf(number int32) (offset int64, known bool) {
	later := slices.IndexFunc(h, func(s epochStart) bool { return s.epoch.wire() > number })
	if later < 1 || !h[later-1].epoch.known {
		return 0, false
	}
	return h[later].offset, true
}

// until returns the history of the records before an offset.
func (h epochHistory) until(offset int64) epochHistory {
	return slices.DeleteFunc(slices.Clone(h), func(s epochStart) bool { return s.offset >= offset })
}

// withEvidence adds to the start what a model has stored about the records before it, in the given generation of a source.
func (s start) withEvidence(stored positions.Map, source string, generation uint64) start {
	position, has := stored[source]
	if !has || position.Generation != generation {
		return s
	}
	if number, found := stored.LeaderEpoch(source); found && position.Offset == s.offset {
		s.epoch = epochFromWire(number)
	}
	if last, found := stored.Bookmark(source); found && last.Offset < s.offset {
		s.last = &last
	}
	return s
}

// errTruncated is the error for a partition that has other records than those that were read, from a known offset on.
type errTruncated struct {
	topic     string
	partition int32
	from, to  int64 // The lost offsets; to is exclusive.
}

func (e errTruncated) Error() string {
	return fmt.Sprintf("the brokers have lost the offsets from %d to %d in partition %d of %s", e.from, e.to-1, e.partition, e.topic)
}

// warning describes how a reader continues.
func (e errTruncated) warning() string {
	return e.Error() + ", so the records that now have these offsets are read, too"
}

// errDiverged is like errTruncated if the first lost offset is unknown.
type errDiverged struct {
	topic     string
	partition int32
	offset    int64
}

func (e errDiverged) Error() string {
	return fmt.Sprintf("partition %d of %s no longer has the records that were read before offset %d: its log was truncated, and it is unknown "+
		"where the new records begin. To continue, run the command with --since and the TIME at which the broker has failed",
		e.partition, e.topic, e.offset)
}

// truncation returns the error for a response which shows that the records before the cursor are lost, or nil.
func (p *cursor) truncation(topic string, response *kmsg.FetchResponseTopicPartition) error {
	sent, diverging := p.epochs.before(p.next), response.DivergingEpoch
	reported := sent.known && diverging.EndOffset >= 0

	// Two logs agree as far as both have one epoch. An earlier epoch may have ended elsewhere in the log that was read.
	ownEnd, ownEndKnown := p.epochs.endOf(diverging.Epoch)
	switch {
	case reported && diverging.Epoch == sent.number && diverging.EndOffset < p.next:
		return errTruncated{topic, p.number, diverging.EndOffset, p.next}
	case reported && ownEndKnown && ownEnd < p.next:
		return errTruncated{topic, p.number, min(ownEnd, diverging.EndOffset), p.next}
	case reported, p.replaced:
		return errDiverged{topic, p.number, p.next}
	}
	return nil
}

// offsetToProbe returns an offset of the missing epochs if a response leaves open why the broker lacks them, and otherwise nil.
// Its log passes the cursor in an earlier epoch, so it either has other records in their place, or none after compaction.
func (p *cursor) offsetToProbe(response *kmsg.FetchResponseTopicPartition) *int64 {
	passesCursor := p.epochs.before(p.next).known && response.DivergingEpoch.EndOffset >= p.next
	if !passesCursor || p.replaced {
		return nil
	}

	offset := p.next - 1
	if end, known := p.epochs.endOf(response.DivergingEpoch.Epoch); known {
		offset = min(offset, max(end, response.LogStartOffset))
	}
	return &offset
}

// examineProbe handles the result of the fetch of p.probe. If no batch has taken the place of the records that were read, the
// next fetch names no epoch.
func (p *cursor) examineProbe(result fetched) error {
	response, err := result.of(p.number)
	if errors.Is(err, kerr.OffsetOutOfRange) { // retention has deleted the offset
		p.probe, p.epochs = nil, nil
		return nil
	} else if err != nil {
		return err
	}

	first := response.RecordBatches[:batchLength(response.RecordBatches)]
	p.starved = len(first) == 0 && *p.probe < response.HighWatermark
	if p.starved {
		return nil
	}

	switch {
	case len(first) == 0: // a new leader shows its records only after its followers have them, so the question remains
	case batchOffset(first) < p.next:
		p.replaced = true
	default:
		p.epochs = nil
	}
	p.probe = nil
	p.servedAt = result.began.UnixMilli()
	return nil
}

// goBack continues at the first offset that the brokers have lost. The records that are decoded already stay.
func (p *cursor) goBack(offset int64) {
	p.epochs = p.epochs.until(offset)
	p.replaced = false
	p.next = offset
	p.fetchedAt = 0
}

// compareLast handles the result of the fetch of p.last. A record that retention or compaction has deleted proves nothing.
// If the log ends before it, the next fetch fails.
func (r *reader) compareLast(p *cursor, result fetched) error {
	response, err := result.of(p.number)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		p.last = nil
		return nil
	} else if err != nil {
		return err
	}

	first := response.RecordBatches[:batchLength(response.RecordBatches)]
	p.starved = len(first) == 0 && p.last.Offset < response.HighWatermark
	if p.starved {
		return nil
	}

	options := kgo.ProcessFetchPartitionOpts{Topic: r.name, Partition: p.number, Offset: p.last.Offset, KeepControlRecords: true}
	batch := kmsg.FetchResponseTopicPartition{Partition: p.number, RecordBatches: first}
	decoded, _ := kgo.ProcessFetchPartition(options, &batch, r.decompressor, nil)
	if decoded.Err != nil {
		return decoded.Err
	}
	if len(decoded.Records) > 0 && decoded.Records[0].Offset == p.last.Offset {
		p.replaced = !isBookmarked(decoded.Records[0], *p.last)
	}
	p.last = nil
	p.servedAt = result.began.UnixMilli()
	return nil
}

// goBack continues a partition at the first offset that the brokers have lost, or at an earlier one that is not done.
// The new generation lets the model accept the earlier position.
func (s *session) goBack(lost errTruncated) {
	s.log.Warn(lost.warning())
	number := lost.partition
	p, cursor := s.owned[number], s.source.cursor(number)
	done := max(s.reached(0, s.streak)[number], p.position.Offset)
	offset := min(done, lost.from)
	s.forget(number)

	position := positions.Position{Generation: p.position.Generation + 1, Offset: offset, Since: p.position.Since}
	s.owned[number] = &ownedPartition{source: p.source, position: position, origin: min(p.origin, offset), committed: offset}
	s.source.seekAgain(cursor, offset, lost)
	s.status.advance(number, offset)
}

// goBack is like session.goBack. The partition is then read up to its present end.
func (s *snapshot) goBack(lost errTruncated) error {
	s.log.Warn(lost.warning())
	number := lost.partition
	end, err := s.listOffsets(s.ctx, s.name, []int32{number}, lastStable)
	if err != nil {
		return brokerFailure(err)
	}

	cursor := s.cursor(number)
	s.seekAgain(cursor, min(cursor.position(), lost.from), lost).limit = end[number]
	s.spans[number].from.Generation++
	s.spans[number].read = false
	return nil
}

// seekAgain replaces the cursor of a truncated partition by one at an offset. Gaps end where the lost offsets begin, because
// they do not apply to the new records.
func (r *reader) seekAgain(old *cursor, offset int64, lost errTruncated) *cursor {
	p := r.seek(old.number, start{offset: offset})
	p.epochs = old.epochs.until(offset)
	for _, gap := range old.gaps {
		p.gaps = append(p.gaps, positions.Gap{From: gap.From, To: min(gap.To, lost.from)})
	}
	return p
}

// logPlace identifies a record among all that a partition has ever had. After a truncation, offsets are reused in a later epoch.
type logPlace struct {
	epoch  int32
	offset int64
}

func (p logPlace) after(other logPlace) bool {
	return cmp.Or(cmp.Compare(p.epoch, other.epoch), cmp.Compare(p.offset, other.offset)) > 0
}
