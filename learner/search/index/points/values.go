package points

import "iter"

// Values yields the features of a row with their original values. A row with many fractions has
// them rounded to 15 bits of the largest.
func (c *Column) Values(row int) iter.Seq2[uint32, float64] {
	return c.rows.at(row).values
}

func (v *vector) values(yield func(feature uint32, x float64) bool) {
	for f, code := range v.block.all {
		if !yield(f, v.block.base+v.block.unit*float64(code)) {
			return
		}
	}
	for i := 0; v.exact != nil && i < len(v.exact.features); i++ {
		if !yield(v.exact.features[i], v.exact.values[i]) {
			return
		}
	}
}

// Features returns an upper bound (exclusive) on the feature numbers.
func (c *Column) Features() int { return len(c.features.list) }

// Feature returns the number of a feature, or false if it has none.
func (c *Column) Feature(name []byte) (uint32, bool) { return c.features.names.Find(name) }

// Name returns the name of a feature.
func (c *Column) Name(feature uint32) string { return c.features.names.Name(feature) }

// Frequency returns how many rows have a feature.
func (c *Column) Frequency(feature uint32) int { return c.features.list[feature].rows }
