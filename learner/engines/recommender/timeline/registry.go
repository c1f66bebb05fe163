package timeline

// registry numbers named values, and reuses the numbers of removed ones. The zero value is empty.
type registry[T any] struct {
	numbers map[string]uint32
	names   []string
	list    []T // zero for a free number
	free    []uint32
}

// add adds a value with a new name, and returns its number.
func (r *registry[T]) add(name string, value T) uint32 {
	number := uint32(len(r.list))
	if n := len(r.free); n > 0 {
		number, r.free = r.free[n-1], r.free[:n-1]
		r.names[number], r.list[number] = name, value
	} else {
		r.names, r.list = append(r.names, name), append(r.list, value)
	}

	if r.numbers == nil {
		r.numbers = map[string]uint32{}
	}
	r.numbers[name] = number
	return number
}

func (r *registry[T]) remove(number uint32) {
	var zero T
	delete(r.numbers, r.names[number])
	r.names[number], r.list[number] = "", zero
	r.free = append(r.free, number)
}

// scratch maps some of a registry's numbers to values during a search. Its memory is reusable.
type scratch[T any] struct {
	places  []uint32 // by number: the index in list + 1, or 0
	numbers []uint32 // in the order of their first use
	list    []T      // the values, parallel to numbers
}

// reset removes all values, and makes room for the numbers below n.
func (s *scratch[T]) reset(n int) {
	for _, number := range s.numbers {
		s.places[number] = 0
	}
	s.numbers, s.list = s.numbers[:0], s.list[:0]
	if len(s.places) < n {
		s.places = make([]uint32, n+n/8)
	}
}

// at returns the value for a number, which it adds if necessary. The pointer is valid until the next call.
func (s *scratch[T]) at(number uint32) *T {
	if s.places[number] == 0 {
		var zero T
		s.numbers, s.list = append(s.numbers, number), append(s.list, zero)
		s.places[number] = uint32(len(s.list))
	}
	return &s.list[s.places[number]-1]
}

// find returns the value for a number, or nil.
func (s *scratch[T]) find(number uint32) *T {
	if s.places[number] == 0 {
		return nil
	}
	return &s.list[s.places[number]-1]
}
