package positions

import (
	"fmt"
	"maps"
	"path"
	"strconv"
	"strings"
)

// RolledBack returns the positions with which a rollback's target replaces the present model. It adds gaps,
// so that records which an earlier rollback has skipped do not return. With skip, all records
// between the two models become such a gap.
func RolledBack(target, present Map, skip bool) Map {
	next := Map{}
	maps.Copy(next, target)

	for _, source := range present.Sources() {
		back, now := target[source], present[source]
		if skip && now.After(back) {
			next[source] = now
			next.addSkipped(source, now.Generation, Gap{back.Offset, now.Offset})
			if last, found := present.Bookmark(source); found {
				next.SetBookmark(source, now.Generation, last)
			}
			if epoch, found := present.LeaderEpoch(source); found {
				next.SetLeaderEpoch(source, now.Generation, now.Offset, epoch)
			}
		}
	}

	// Keep all skipped ranges, even those that the new positions have passed, for a later rollback that goes further back.
	for key, end := range present {
		if strings.Contains(key, skippedNote) {
			next.Merge(Map{key: end})
		}
	}

	for key, end := range maps.Clone(next) {
		source, rest, isSkipped := strings.Cut(key, skippedNote)
		from, err := strconv.ParseInt(path.Base(rest), 10, 64)
		generation := next[source].Generation
		movedSince := generation > end.Generation
		if isSkipped && err == nil && !movedSince {
			next.AddGap(source, generation, Gap{from, end.Offset})
		}
	}
	return next
}

// skippedNote is like gapNote for a range that a rollback has discarded. Readers ignore it. Each later rollback turns
// it into a gap in the target's generation, unless the user has since started a new generation at another offset.
const skippedNote = "#skipped/"

// addSkipped notes a discarded range of a source, unless it is empty.
func (m Map) addSkipped(source string, generation uint64, g Gap) {
	if g.From < g.To {
		key := fmt.Sprintf("%s%s%d/%d", source, skippedNote, generation, g.From)
		m.Merge(Map{key: {Generation: generation, Offset: g.To}})
	}
}

// HasSkipped reports whether a rollback has discarded records of any source.
func (m Map) HasSkipped() bool {
	for key := range m {
		if strings.Contains(key, skippedNote) {
			return true
		}
	}
	return false
}
