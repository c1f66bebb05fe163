package kafka

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"strings"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file finds a model's positions in a mirror of its topic. A mirror has another id and other offsets, but the same
// records with the same timestamps in each partition.

// mayBeCopy reports whether a key of a model's positions can be the source of a partition in another cluster. MirrorMaker 2
// keeps a topic's name, or adds a cluster's name as a prefix.
func mayBeCopy(source, own string) bool {
	if source == own || positions.IsNote(source) || path.Base(source) != path.Base(own) {
		return false
	}
	a, b := positions.TopicOf(source), positions.TopicOf(own)
	return a == b || strings.HasSuffix(a, "."+b) || strings.HasSuffix(b, "."+a)
}

// furthestCopy returns the copy of a partition, in another cluster, from which the model has learned a later
// record than from the partition own. It returns "" if there is none.
func furthestCopy(stored positions.Map, own string) (furthest string) {
	position, known := stored[own]
	latest, _ := stored.Bookmark(own)

	for source, p := range stored {
		movedByUser := known && position.Generation > p.Generation
		if movedByUser || !mayBeCopy(source, own) {
			continue
		}
		if last, found := stored.Bookmark(source); found && last.Time > latest.Time {
			latest = last
			furthest = source
		}
	}
	return furthest
}

// translate returns a model's positions together with those that it has reached in other clusters' copies of the
// given partitions. A topic that only shares its name with one that the model has learned lacks the bookmarked
// records, and gets no positions.
func (b brokers) translate(ctx context.Context, meta topicMetadata, numbers []int32, stored positions.Map) (positions.Map, error) {
	all := maps.Clone(stored)
	for _, number := range numbers {
		other := furthestCopy(stored, meta.source(number))
		if other == "" {
			continue
		}

		last, _ := stored.Bookmark(other)
		offset, found, err := b.search(ctx, meta.name, number, last)
		if err != nil {
			return nil, fmt.Errorf("look for the model's last record: %w", err)
		}
		if found {
			position := stored[other]
			position.Offset = offset + 1
			all.Merge(positions.Map{meta.source(number): position})
		}
	}
	return all, nil
}

// maxOvertaking is how many records with later timestamps may precede the one that a search finds.
const maxOvertaking = 100_000

// search returns the offset of a bookmarked record in a partition. Of several equal records, it prefers the one at the
// bookmark's offset, and otherwise the first, which skips none.
func (b brokers) search(ctx context.Context, topic string, number int32, last positions.Bookmark) (offset int64, found bool, err error) {
	from, err := b.offsetsForTime(ctx, topic, []int32{number}, last.Time)
	if err != nil {
		return 0, false, err
	}
	r, err := newReader(ctx, b, topic)
	if err != nil {
		return 0, false, err
	}
	defer r.close()
	p := r.seek(number, start{offset: from[number], lenient: true})

	for later := 0; later < maxOvertaking; {
		if err := r.refill(p); err != nil {
			return 0, false, err
		}
		if len(p.records) == 0 {
			if !p.behind() {
				break
			}
			if err := cmp.Or(r.await(ctx), r.readError(orderPatience), ctx.Err()); err != nil {
				return 0, false, err
			}
			continue
		}

		x := p.take().Record
		equal := isBookmarked(x, last)
		switch {
		case equal && x.Offset == last.Offset:
			return x.Offset, true, nil
		case equal && !found:
			offset, found = x.Offset, true
		case x.Timestamp.UnixMilli() > last.Time:
			later++
		}
	}
	return offset, found, nil
}

// knowsCopy reports whether a model has learned records from a source that may be a copy of a partition.
func knowsCopy(stored positions.Map, own string) bool {
	for source, p := range stored {
		if p.Offset > 0 && mayBeCopy(source, own) {
			return true
		}
	}
	return false
}

const namesakeWarning = "the model has learned another topic of this name, and its last record is not found here, so it starts at the " +
	"beginning. If this is a mirror, records count twice: roll the model back, and choose the start with --since"
