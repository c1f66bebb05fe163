package tails

import (
	"cmp"
	"math"
	"slices"
)

// blameCombination notes the values in which a row differs most from the nearest one in the sample. all is the number of all rows.
func (m *Detector) blameCombination(o *observation, score, all float64, s *Scratch) {
	nearest := m.sample.nearest(s.features, all)
	type difference struct {
		finding
		size float64
	}
	var list []difference

	for _, f := range s.features {
		other := 0.0
		if i, ok := slices.BinarySearchFunc(nearest, f.id, compareID); ok {
			other = nearest[i].value
		}
		found := finding{kind: rareCombination, score: score, value: f.value, expected: other}
		if i := slices.IndexFunc(o.strings, func(c category) bool { return c.value == f.id }); i >= 0 {
			found = m.stringFinding(&o.strings[i], rareCombination, score, s)
		} else {
			found.column = o.numberOf(f.id).column
		}
		list = append(list, difference{found, math.Abs(f.value-other) * f.scale})
	}

	lacking := slices.DeleteFunc(slices.Clone(nearest), func(f feature) bool {
		_, present := slices.BinarySearchFunc(s.features, f.id, compareID)
		return present || f.id%kinds != numberKey
	})
	if len(lacking) > 0 {
		for _, key := range m.columns.Keys() {
			if i, ok := slices.BinarySearchFunc(lacking, hash(numberKey, []byte(key), nil), compareID); ok {
				f := lacking[i]
				found := finding{column: []byte(key), kind: missingNumber, score: score, expected: f.value}
				list = append(list, difference{found, math.Abs(f.value) * f.scale})
			}
		}
	}

	slices.SortStableFunc(list, func(a, b difference) int { return cmp.Compare(b.size, a.size) })
	for _, d := range list {
		if d.size >= list[0].size/2 {
			o.note(d.finding)
		}
	}
}
