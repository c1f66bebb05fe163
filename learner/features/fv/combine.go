package fv

// match is the set of a combination's patterns that a feature matches.
type match uint8

const (
	matchLeft match = 1 << iota
	matchRight
)

// apply combines the first n features of v.
func (r *combinationRule) apply(v *Vector, s *scratch, n int) error {
	s.matches = resize(s.matches, n)
	for i := range s.matches {
		s.matches[i] = 0
		key := v.Key(i)
		ok, err := r.left.Match(key, v.Call)
		if err != nil {
			return err
		}
		if ok {
			s.matches[i] |= matchLeft
		}
		if ok, err = r.right.Match(key, v.Call); err != nil {
			return err
		}
		if ok {
			s.matches[i] |= matchRight
		}
	}
	for i, a := range s.matches {
		if a == 0 {
			continue
		}
		from := 0
		if r.commutative {
			from = i + 1
		}
		for j := from; j < n; j++ {
			b := s.matches[j]
			ok := a&matchLeft != 0 && b&matchRight != 0 || r.commutative && a&matchRight != 0 && b&matchLeft != 0
			if !ok || i == j {
				continue
			}
			if err := r.add(v, s, i, j); err != nil {
				return err
			}
		}
		if v.full {
			return errTooLarge
		}
		if err := v.Call.Steps(n - from); err != nil {
			return err
		}
	}
	return nil
}

func (r *combinationRule) add(v *Vector, s *scratch, i, j int) error {
	x, y := v.features[i].value, v.features[j].value
	switch r.combine {
	case combineAdd:
		v.addPair(x+y, i, j, r.suffix)
	case combineMul:
		v.addPair(x*y, i, j, r.suffix)
	default:
		start := len(s.arena)
		s.arena = append(s.arena, v.Key(i)...)
		s.arena = append(s.arena, '&')
		s.arena = append(s.arena, v.Key(j)...)
		s.arena = append(s.arena, r.suffix...)
		err := r.plugin.Combine(s.arena[start:], x, y, v)
		s.arena = s.arena[:start]
		return err
	}
	return nil
}
