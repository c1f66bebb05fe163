package lshindex

import "slices"

// formers remembers the last removed rows. In the original, a row that is
// removed and set again keeps its number, which decides ties, and is also found
// in its former buckets. This is reproduced for the last few rows.
type formers struct {
	byID  map[string]*former
	again map[uint64][]*former // by bucket: the removed rows that were set again
}

// former is a row that was removed.
type former struct {
	id      []byte
	serial  uint64
	buckets []uint64 // the buckets that the row was in before, and no longer is
}

const (
	maxFormers = 4096
	maxOld     = 64 // the most former buckets kept for a row
)

// add records a row that is about to be removed.
func (f *formers) add(id []byte, serial uint64, buckets []uint64) {
	if len(f.byID) >= maxFormers {
		*f = formers{}
	}
	if f.byID == nil {
		f.byID, f.again = map[string]*former{}, map[uint64][]*former{}
	}
	r := f.byID[string(id)]
	if r == nil {
		r = &former{id: slices.Clone(id)}
		f.byID[string(id)] = r
	}
	r.serial = serial
	for _, b := range buckets {
		if len(r.buckets) < maxOld && !slices.Contains(r.buckets, b) {
			r.buckets = append(r.buckets, b)
		}
	}
}

// set records the current buckets of a former row.
func (f *formers) set(r *former, buckets []uint64) {
	for _, b := range r.buckets {
		if list := f.again[b]; slices.Contains(list, r) {
			if list = slices.DeleteFunc(list, func(o *former) bool { return o == r }); len(list) > 0 {
				f.again[b] = list
			} else {
				delete(f.again, b)
			}
		}
	}
	r.buckets = slices.DeleteFunc(r.buckets, func(b uint64) bool { return slices.Contains(buckets, b) })
	for _, b := range r.buckets {
		f.again[b] = append(f.again[b], r)
	}
}
