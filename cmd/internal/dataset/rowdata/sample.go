package rowdata

import "math/rand/v2"

// Sample returns the indexes of up to n of some rows: one from each of n equal parts, at an irregular place, so that a period
// in the rows does not bias them. The choice is reproducible.
func Sample(rows, n int) []int {
	random := rand.New(rand.NewPCG(3, 4))
	sample := make([]int, min(rows, n))
	for part := range sample {
		from, to := part*rows/len(sample), (part+1)*rows/len(sample)
		sample[part] = from + random.IntN(to-from)
	}
	return sample
}
