package positions

import "maps"

// RolledBack returns the positions with which a rollback's target replaces the present model. It adds the present gaps,
// so that records which an earlier rollback has skipped do not return. With skip, all records
// between the two models become such a gap.
func RolledBack(target, present Map, skip bool) Map {
	next := Map{}
	maps.Copy(next, target)

	for _, source := range present.Sources() {
		back, now := target[source], present[source]
		if skip && now.After(back) {
			// The position moves, too, because consumers of release 1.5.0 know no gaps.
			next[source] = now
			next.AddGap(source, back.Generation, Gap{back.Offset, now.Offset})
			if last, found := present.Bookmark(source); found {
				next.SetBookmark(source, now.Generation, last)
			}
		}

		// Gaps behind the new position stay as well, for a rollback that goes further back.
		generation := next[source].Generation
		for _, gap := range present.Gaps(source, Position{Generation: generation}) {
			next.AddGap(source, generation, gap)
		}
	}
	return next
}
