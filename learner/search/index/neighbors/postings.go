package neighbors

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// postings is an inverted index: for each feature, it lists the rows that have it. It is
// faster than cells if rows have few features in common, such as words.
type postings struct {
	lists []list // by feature
	slots []slot // lists refer to rows by their slots
	free  []uint32

	rows     int
	shortest float64 // a lower bound on the squared lengths of the rows
}

type list struct {
	slots  []uint32
	values []int16 // quantized; multiply by the row's unit for the real value
	dead   int     // the number of values of removed rows
}

// slot is a row. After the row has left, the slot stays in use until it has no values.
type slot struct {
	row     uint32
	values  int32
	unit    float64
	length2 float64 // infinite if the row has left
}

// add adds a row and returns its slot.
func (p *postings) add(number uint32, v *compact.Vector) (at uint32) {
	if n := len(p.free); n > 0 {
		at, p.free = p.free[n-1], p.free[:n-1]
	} else {
		at = uint32(len(p.slots))
		p.slots = append(p.slots, slot{})
	}
	s := slot{row: number, unit: v.Unit, length2: v.Length2()}
	for f, x := range v.All {
		if x == 0 {
			continue
		}
		for int(f) >= len(p.lists) {
			p.lists = append(p.lists, list{})
		}
		l := &p.lists[f]
		l.slots, l.values = append(l.slots, at), append(l.values, x)
		s.values++
	}
	p.slots[at] = s
	if p.rows == 0 {
		p.shortest = s.length2
	}
	p.shortest = min(p.shortest, s.length2)
	p.rows++
	return at
}

// remove removes the row in a slot. Its values stay until there are many removed rows in a list.
func (p *postings) remove(at uint32, v *compact.Vector) {
	s := &p.slots[at]
	s.length2 = math.Inf(1)
	p.rows--
	if s.values == 0 {
		p.free = append(p.free, at)
		return
	}
	for f, x := range v.All {
		if x == 0 {
			continue
		}
		l := &p.lists[f]
		if l.dead++; 2*l.dead > len(l.slots) {
			p.compact(l)
		}
	}
}

// compact removes the values of rows that have left.
func (p *postings) compact(l *list) {
	n := 0
	for i, at := range l.slots {
		s := &p.slots[at]
		if !math.IsInf(s.length2, 1) {
			l.slots[n], l.values[n] = at, l.values[i]
			n++
			continue
		}
		if s.values--; s.values == 0 {
			p.free = append(p.free, at)
		}
	}
	l.slots, l.values, l.dead = l.slots[:n], l.values[:n], 0
	if n == 0 {
		*l = list{}
	}
}

// done marks a sum that has been used.
const done = math.MinInt32

// search selects the nearest rows.
func (p *postings) search(s *search, v *compact.Vector) {
	for len(s.sums) < len(p.slots) {
		s.sums = append(s.sums, 0)
	}
	sums := s.sums[:len(p.slots)]
	s.touched = s.touched[:0]
	for f, x := range v.All {
		if x == 0 || int(f) >= len(p.lists) {
			continue
		}
		l := &p.lists[f]
		values := l.values[:len(l.slots)]
		for i, at := range l.slots {
			if sums[at] == 0 {
				s.touched = append(s.touched, at) // the slot may be listed twice
			}
			sums[at] += int32(x) * int32(values[i])
		}
	}
	length2 := v.Length2()
	for _, at := range s.touched {
		sum := sums[at]
		if sum == done || sum == 0 {
			continue
		}
		sums[at] = done
		if r := &p.slots[at]; !math.IsInf(r.length2, 1) {
			s.top.Add(max(length2+r.length2-2*(v.Unit*r.unit*float64(sum)), 0), r.row)
		}
	}
	// The remaining rows are orthogonal to the vector.
	if last, full := s.top.Last(); !full || length2+p.shortest < last.X {
		for at, sum := range sums {
			if r := &p.slots[at]; sum != done && !math.IsInf(r.length2, 1) {
				s.top.Add(length2+r.length2, r.row)
			}
		}
	}
	for _, at := range s.touched {
		sums[at] = 0
	}
}
