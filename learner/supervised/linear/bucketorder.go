package linear

// bucketOrder reproduces the iteration order of the chained hash table of the
// C++ TR1 library, which determines the order of labels in results and thus
// decides ties: buckets in ascending order, the newest entry of each first.
// Chains are reversed whenever the table grows.
type bucketOrder struct {
	heads   []int32 // the newest entry of each bucket, or none
	entries []bucketEntry
	free    int32 // the first unused entry, or none
	n       int
}

type bucketEntry struct {
	hash  uint64
	value Label
	next  int32 // the next entry in the same bucket or in the free list, or none
}

const none = -1

// bucketCounts are the successive sizes of a growing table.
var bucketCounts = [...]int{
	11, 23, 47, 97, 199, 409, 823, 1741, 3739, 7517, 15173, 30727,
	62233, 126271, 256279, 520241, 1056323,
}

func (o *bucketOrder) bucket(hash uint64) *int32 {
	return &o.heads[hash%uint64(len(o.heads))]
}

// insert adds a value that is not in the table.
func (o *bucketOrder) insert(hash uint64, value Label) {
	if o.n++; o.n > len(o.heads) {
		o.grow()
	}
	head := o.bucket(hash)
	e := bucketEntry{hash, value, *head}
	*head = o.free
	if o.free == none {
		*head = int32(len(o.entries))
		o.entries = append(o.entries, e)
		return
	}
	o.free, o.entries[*head] = o.entries[*head].next, e
}

func (o *bucketOrder) grow() {
	size := 2*len(o.heads) + 1
	for _, c := range bucketCounts {
		if c > len(o.heads) {
			size = c
			break
		}
	}
	old := o.heads
	if old == nil {
		o.free = none
	}
	o.heads = make([]int32, size)
	for i := range o.heads {
		o.heads[i] = none
	}
	for _, i := range old {
		for i != none {
			e := &o.entries[i]
			next, head := e.next, o.bucket(e.hash)
			e.next, *head = *head, i
			i = next
		}
	}
}

// afterNewest returns the value that follows the newest one in the bucket of a hash, if
// there is one.
func (o *bucketOrder) afterNewest(hash uint64) (next Label, ok bool) {
	b := hash % uint64(len(o.heads))
	i := o.entries[o.heads[b]].next
	for b++; i == none && b < uint64(len(o.heads)); b++ {
		i = o.heads[b]
	}
	if i == none {
		return NoLabel, false
	}
	return o.entries[i].value, true
}

// remove removes a value. The table never shrinks.
func (o *bucketOrder) remove(hash uint64, value Label) {
	for at := o.bucket(hash); *at != none; at = &o.entries[*at].next {
		if i := *at; o.entries[i].value == value {
			*at, o.entries[i].next = o.entries[i].next, o.free
			o.free = i
			o.n--
			return
		}
	}
}

// all yields the values in order.
func (o *bucketOrder) all(yield func(Label) bool) {
	for _, i := range o.heads {
		for ; i != none; i = o.entries[i].next {
			if !yield(o.entries[i].value) {
				return
			}
		}
	}
}

// labelHash returns the 64-bit FNV-1a hash of signed bytes, as in the
// original's tables of labels.
func labelHash(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h ^= uint64(int64(int8(s[i])))
		h *= 1099511628211
	}
	return h
}
