package rowtable

// versions contains the versions of rows 0 to n-1, in blocks. A block of rows
// that were written in sequence needs hardly any memory, because their versions
// are consecutive. Other blocks need 4 bytes per row, or 8 if times are far
// apart or numbers of owners are high.
type versions struct {
	n      int
	blocks []block
}

// block contains the versions of blockRows rows. If it has no numbers, the
// version of row i is first + i.
type block struct {
	first version // the earliest time and, unless short is set, the owner
	short *[blockRows]uint32
	wide  *[blockRows]version
}

const (
	blockRows = 256

	// A short version consists of an owner, in the upper bits, and a time
	// relative to first.
	shortClockBits = 26
	maxShortClock  = 1<<shortClockBits - 1
	maxShortOwner  = 1<<(32-shortClockBits) - 1
)

func (s *versions) len() int { return s.n }

// at returns the version of a row.
func (s *versions) at(row int) version {
	b, i := &s.blocks[row/blockRows], row%blockRows
	switch {
	case b.wide != nil:
		return b.wide[i]
	case b.short != nil:
		x := b.short[i]
		return newVersion(x>>shortClockBits, b.first.clock()+uint64(x&maxShortClock))
	default:
		return b.first + version(i)
	}
}

// add appends the version of a new row.
func (s *versions) add(v version) {
	if s.n%blockRows == 0 {
		s.blocks = append(s.blocks, block{first: v})
		s.n++
		return
	}
	s.n++
	s.set(s.n-1, v)
}

// set sets the version of a row.
func (s *versions) set(row int, v version) {
	b, i := &s.blocks[row/blockRows], row%blockRows
	switch {
	case b.wide != nil:
		b.wide[i] = v
		return
	case b.short != nil:
		if x, ok := b.shorten(v); ok {
			b.short[i] = x
			return
		}
	case b.first+version(i) == v:
		return
	}
	s.rewrite(row, v)
}

// shorten returns the short form of a version, or false if there is none.
func (b *block) shorten(v version) (x uint32, ok bool) {
	after := v.clock() - b.first.clock()
	return v.owner()<<shortClockBits | uint32(after),
		v.clock() >= b.first.clock() && after <= maxShortClock && v.owner() <= maxShortOwner
}

// rewrite sets a version that does not fit the format of its block.
func (s *versions) rewrite(row int, v version) {
	from := row - row%blockRows
	n := min(s.n-from, blockRows)
	wide := new([blockRows]version)
	for i := range n {
		wide[i] = s.at(from + i)
	}
	wide[row-from] = v
	least := v.clock()
	for _, v := range wide[:n] {
		least = min(least, v.clock())
	}
	b := block{first: newVersion(0, least), short: new([blockRows]uint32)}
	for i, v := range wide[:n] {
		var ok bool
		if b.short[i], ok = b.shorten(v); !ok {
			b = block{wide: wide}
			break
		}
	}
	s.blocks[row/blockRows] = b
}

// remove removes the version of a row. The last row gets its number.
func (s *versions) remove(row int) {
	last := s.n - 1
	if row != last {
		s.set(row, s.at(last))
	}
	s.n = last
	if last%blockRows == 0 {
		s.blocks = s.blocks[:last/blockRows]
	}
}
