package stacked

// repeats detects rows that were learned before. The experts know their answers, so the stack would take
// them for infallible.
type repeats struct {
	prints      []uint32 // of recent rows, by their lowest bits
	streak      uint64   // how many of the latest rows were among them
	rows, fresh uint64   // all others, and those that were not among them
}

const (
	recentPrints = 1 << 14
	chance       = 8 // rows that may repeat by chance
)

// add reports whether a row is a duplicate: it is known, like a fifth to four fifths of all rows. Fewer do
// little harm, and with more, queries will be known, too. It also reports whether the row belongs to a
// further pass: many in a row were known, although rows are mostly different.
// A pass has the same labels or targets, of which truth is a hash. After many passes, rows count again.
func (r *repeats) add(print, truth uint64) (duplicate, pass bool) {
	const truthBits, passes = 0xff, 16
	if len(r.prints) == 0 {
		r.prints = make([]uint32, recentPrints)
	}
	slot, tag := &r.prints[print%recentPrints], uint32(print>>32)&^truthBits|uint32(truth)&truthBits
	known := *slot&^truthBits == tag&^truthBits
	if r.streak++; *slot != tag {
		*slot, r.streak = tag, 0
	}
	if !known {
		r.fresh++
	}
	if pass = r.streak >= chance && 2*r.fresh >= r.rows; !pass || r.streak%passes == 0 {
		r.rows++
	}
	return pass || known && 5*r.fresh >= r.rows && 5*r.fresh <= 4*r.rows, pass
}
