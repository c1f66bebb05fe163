package stacked

import "slices"

// moments are the mean and the variance of some numbers (Welford 1962). The zero value has none. squares is the
// sum of the squared distances from the mean.
type moments struct{ count, mean, squares float64 }

// trimmed sorts the values, and returns their moments without the lowest and the highest tenth.
func trimmed(values []float64) (m moments) {
	slices.Sort(values)
	for _, x := range values[len(values)/10 : len(values)-len(values)/10] {
		m = m.with(x)
	}
	return m
}

// with returns the moments with one more number.
func (m moments) with(x float64) moments {
	off := x - m.mean
	m.count++
	m.mean += off / m.count
	m.squares += off * (x - m.mean)
	return m
}

// padded returns the moments after adding zeros until there are count numbers.
func (m moments) padded(count float64) moments {
	if count <= m.count {
		return m
	}
	share := m.count / count
	return moments{count, share * m.mean, m.squares + m.count*(1-share)*m.mean*m.mean}
}

func (m moments) variance() float64 { return m.squares / max(m.count, 1) }

// differs reports whether two means are far apart for their variances. Chance alone does not make the means of a hundred numbers
// differ that much.
func (m moments) differs(other moments) bool {
	distance := m.mean - other.mean
	return distance*distance > (m.variance()+other.variance())/4
}
