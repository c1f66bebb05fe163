package kafka

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file decides where a snapshot starts, and reports where it has ended.

// Continue makes Open start at the positions of a model, as a consumer does.
func (t *Topic) Continue(learned positions.Map) { t.learned = learned }

// ErrNothingNew is the error of Open if there is no usable record after the model's positions.
var ErrNothingNew = errors.New("the topic has no or too few usable records that the model has not learned")

// span is the part of a partition that a snapshot has read.
type span struct {
	from      positions.Position
	continued bool               // Whether the model had a position in the partition.
	read      bool               // Whether the table has received a record.
	last      positions.Bookmark // The last record that the table has received.
}

func (p *span) pass(x *item) {
	p.read = true
	p.last = bookmarkOf(x.Record, "")
}

// seekAll makes the reader read each partition up to its present end. It starts where a consumer with a new group would.
func (s *snapshot) seekAll() error {
	s.complete = true
	known, err := s.translate(s.ctx, s.topicMetadata, s.numbers(), s.topic.learned)
	if err != nil {
		return err
	}
	moves, err := s.moves(known)
	if err != nil {
		return err
	}
	first, err := s.listOffsets(s.ctx, s.name, s.numbers(), logStart)
	if err != nil {
		return err
	}
	end, err := s.listOffsets(s.ctx, s.name, s.numbers(), lastStable)
	if err != nil {
		return err
	}

	s.spans = map[int32]*span{}
	for _, number := range s.numbers() {
		source := s.source.source(number)
		k := storedProgress{storing: true, commit: moves[number], knowsCopy: knowsCopy(known, source)}
		if p, has := known[source]; has {
			k.position = &p
		}

		r := k.resume()
		if k.position != nil && r.offset < first[number] {
			r.warning = fmt.Sprintf("retention has deleted the offsets from %d to %d, which the model never learns", r.offset, first[number]-1)
		}
		if r.warning != "" {
			s.log.Warn(fmt.Sprintf("partition %d: %s", number, r.warning))
		}

		from := positions.Position{Generation: r.generation, Offset: r.offset, Since: r.since}
		s.spans[number] = &span{from: from, continued: k.position != nil}
		begin := start{offset: first[number], lenient: true}
		if r.offset >= first[number] {
			begin = start{offset: r.offset, lenient: true}.withEvidence(s.topic.learned, source, r.generation)
		}
		cursor := s.seek(number, begin)
		cursor.unverified = k.position != nil
		cursor.limit = end[number]
		cursor.gaps = known.Gaps(source, from)
	}
	return nil
}

// moves returns the commits with which --since would move a group. There are none if the model has started with
// that value before, so that a nightly job with --since 2d learns no record twice.
func (s *snapshot) moves(known positions.Map) (map[int32]*commit, error) {
	all := map[int32]*commit{}
	if s.topic.since == "" || hasMoved(s.topic.since, s.topicMetadata, nil, known) {
		return all, nil
	}

	from, err := s.offsetsForTime(s.ctx, s.name, s.numbers(), s.topic.sinceTime.UnixMilli())
	for number, offset := range from {
		all[number] = &commit{offset: offset, metadata: markMoved + markSince + s.topic.since}
	}
	return all, err
}

// continues reports whether the model has learned the topic before.
func (s *snapshot) continues() bool {
	for _, p := range s.spans {
		if p.continued {
			return true
		}
	}
	return false
}

// Continues reports whether a table from Open has only the records after a model's positions.
func Continues(t *table.Table) bool {
	s, isTopic := t.Closer.(*snapshot)
	return isTopic && s.continues()
}

// Reached returns the request that stores in a model how far a table from Open has been read.
func Reached(t *table.Table) positions.Request {
	var r positions.Request
	notes := positions.Map{}
	s := t.Closer.(*snapshot)
	for _, cursor := range s.cursors {
		source, span := s.source.source(cursor.number), s.spans[cursor.number]
		to := span.from
		to.Offset = min(cursor.position(), cursor.limit)
		r.Ranges = append(r.Ranges, positions.Range{Source: source, To: to})
		if epoch := cursor.epochs.before(to.Offset); epoch.known {
			notes.SetLeaderEpoch(source, to.Generation, to.Offset, epoch.number)
		}
		if span.read {
			notes.SetBookmark(source, to.Generation, span.last)
		}
	}
	r.AddNotes(notes)
	return r
}
