package points

import "math"

// postings is an inverted index: for each coordinate, it lists the rows that have it. It is
// faster than cells if rows have few features in common, such as words.
type postings struct {
	lists [spaces][]postingList // by feature
	slots []slot                // lists refer to rows by their slots
	free  []uint32

	shortest float64 // a lower bound on the lengths of the rows
}

type postingList struct {
	entries []posting
	dead    int // the number of entries of removed rows
}

type posting struct {
	slot  uint32
	value float32 // relative to the length of the row
}

// slot is a row. After the row has left, the slot stays in use until it has no entries.
type slot struct {
	row     uint32
	entries int32
	length  float64 // negative if the row has left
}

// add adds a row and returns its slot.
func (p *postings) add(row uint32, point *point) (at uint32) {
	s := slot{row: row, length: point.length()}
	if len(p.slots) == 0 || s.length < p.shortest {
		p.shortest = s.length
	}
	if n := len(p.free); n > 0 {
		at, p.free = p.free[n-1], p.free[:n-1]
	} else {
		at = uint32(len(p.slots))
		p.slots = append(p.slots, slot{})
	}
	perLength := 0.0
	if s.length > 0 {
		perLength = 1 / s.length
	}
	for _, c := range point.coordinates() {
		lists := &p.lists[c.space]
		for i, f := range c.features {
			if c.values[i] == 0 {
				continue
			}
			for int(f) >= len(*lists) {
				*lists = append(*lists, postingList{})
			}
			l := &(*lists)[f]
			l.entries = append(l.entries, posting{at, float32(c.values[i] * c.factor * perLength)})
			s.entries++
		}
	}
	p.slots[at] = s
	return at
}

// remove removes the row in a slot. Its entries stay until half of a list is dead.
func (p *postings) remove(at uint32, point *point) {
	s := &p.slots[at]
	s.length = -1
	if s.entries == 0 {
		p.free = append(p.free, at)
		return
	}
	for _, c := range point.coordinates() {
		for i, f := range c.features {
			if c.values[i] == 0 {
				continue
			}
			l := &p.lists[c.space][f]
			if l.dead++; 2*l.dead > len(l.entries) {
				p.compact(l)
			}
		}
	}
}

// compact removes the entries of rows that have left.
func (p *postings) compact(l *postingList) {
	live := l.entries[:0]
	for _, e := range l.entries {
		s := &p.slots[e.slot]
		if s.length >= 0 {
			live = append(live, e)
		} else if s.entries--; s.entries == 0 {
			p.free = append(p.free, e.slot)
		}
	}
	if len(live) == 0 {
		live = nil
	}
	*l = postingList{entries: live}
}

// products contains the dot products of a query with the rows, relative to their lengths.
type products struct {
	sums    []float64 // by slot; zeros between searches
	touched []uint32  // the slots whose sums are not 0
}

// search selects the nearest rows. The entries only give estimates of the distances, so it computes the exact
// distances of the rows with the best estimates, and then of all that may still be nearer.
func (p *postings) search(s *search, limit int) {
	p.multiply(&s.query, &s.products)
	length := s.query.length()

	s.best.Reset(limit)
	p.estimate(&s.products, length, func() float64 { return lastOf(&s.best) }, func(row uint32, d2, _ float64) {
		s.best.Add(round(d2, estimateBits), row)
	})
	last, _ := s.best.Last()
	for _, item := range s.best.Sorted() {
		s.Consider(item.Row)
	}

	// Rows that tie with the last one are skipped, because most rows do if few have a common feature.
	const tie = 1e-5
	bound := lastOf(&s.top) * (1 - tie)
	p.estimate(&s.products, length, func() float64 { return bound }, func(row uint32, d2, err float64) {
		if d2-err >= bound {
			return
		}
		if d2 = round(d2, estimateBits); d2 > last.X || d2 == last.X && row > last.Row {
			s.Consider(row)
		}
	})
	for _, at := range s.products.touched {
		s.products.sums[at] = 0
	}
}

// estimateBits is the precision of estimates.
const estimateBits = 20

func (p *postings) multiply(q *point, to *products) {
	if len(to.sums) < len(p.slots) {
		to.sums = make([]float64, len(p.slots)+len(p.slots)/8)
	}
	sums, touched := to.sums, to.touched[:0]
	for _, c := range q.coordinates() {
		lists := p.lists[c.space]
		for i, f := range c.features {
			x := c.values[i] * c.factor
			if x == 0 || int(f) >= len(lists) {
				continue
			}
			for _, e := range lists[f].entries {
				sum := sums[e.slot]
				if sum == 0 {
					touched = append(touched, e.slot)
				}
				if sum += x * float64(e.value); sum == 0 {
					sum = math.SmallestNonzeroFloat64 // so that the slot is not added to touched again
				}
				sums[e.slot] = sum
			}
		}
	}
	to.touched = touched
}

// estimate passes the estimated squared distances of rows from a query to a function, with their
// largest errors. It skips the rows without common coordinates if they are all beyond a bound.
func (p *postings) estimate(of *products, length float64, bound func() float64, to func(row uint32, d2, err float64)) {
	const relative = 2e-7 // twice the precision of entries
	for _, at := range of.touched {
		if r := &p.slots[at]; r.length >= 0 {
			both := length*length + r.length*r.length
			to(r.row, max(both-2*r.length*of.sums[at], 0), relative*both)
		}
	}
	if round(length*length+p.shortest*p.shortest, estimateBits) > bound()*(1+1.0/(1<<estimateBits)) {
		return
	}
	for at := range p.slots {
		if r := &p.slots[at]; r.length >= 0 && of.sums[at] == 0 {
			to(r.row, length*length+r.length*r.length, 0)
		}
	}
}
