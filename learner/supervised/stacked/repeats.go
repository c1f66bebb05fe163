package stacked

import "github.com/jubatus/jubatus-go/learner/kernels/preload"

// repeats detects rows that were learned before. The experts know their answers, so the stack would take
// them for infallible.
type repeats struct {
	// prints is a hash table of recent rows, in which a new row replaces the one in its slot. An entry has the high bits
	// of the row's fingerprint, and in its lowest byte a hash of the label or target.
	prints []uint32

	// streak counts the latest consecutive rows that were in the table with the same label or target.
	streak uint64

	// rows counts all rows, but only some of those in a further pass. fresh counts the rows that were not in the table.
	rows, fresh uint64
}

const (
	recentPrints = 1 << 14
	chance       = 8 // the shortest streak that is not a coincidence
)

// truthBits are the bits of an entry that come from the label or target.
const truthBits = 0xff

// has reports whether a row with a fingerprint was learned lately, although rows are mostly different.
func (r *repeats) has(print uint64) bool {
	if len(r.prints) == 0 || !r.mostlyDifferent() {
		return false
	}
	return r.prints[print%recentPrints]&^truthBits == uint32(print>>32)&^truthBits
}

func (r *repeats) mostlyDifferent() bool { return 2*r.fresh >= r.rows }

// add records a row, given its fingerprint and a hash of its label or target.
//
// It reports whether the row is a duplicate: it is known, and so are 20 to 80 % of all rows. Fewer duplicates
// do little harm, and with more, queries will be known, too.
//
// It also reports whether the row belongs to a further pass over the same data: many consecutive rows were
// known with their labels or targets, although rows are mostly different. Such a row is always a duplicate.
func (r *repeats) add(print, truth uint64) (duplicate, pass bool) {
	if len(r.prints) == 0 {
		r.prints = make([]uint32, recentPrints)
	}

	slot := &r.prints[print%recentPrints]
	tag := uint32(print>>32)&^truthBits | uint32(truth)&truthBits
	known := *slot&^truthBits == tag&^truthBits
	r.streak++
	if *slot != tag {
		*slot = tag
		r.streak = 0
	}
	if !known {
		r.fresh++
	}

	// The rows of a pass count a little. So after many passes, rows are no longer mostly different, and are learned as usual.
	const passes = 16
	pass = r.streak >= chance && r.mostlyDifferent()
	if !pass || r.streak%passes == 0 {
		r.rows++
	}

	misleading := 5*r.fresh >= r.rows && 5*r.fresh <= 4*r.rows
	return pass || known && misleading, pass
}

// prefetch starts to load the memory that add needs for a fingerprint.
func (r *repeats) prefetch(print uint64) {
	if len(r.prints) > 0 {
		preload.List(r.prints[print%recentPrints:][:1])
	}
}
