package paired

import "math"

// This file has a confidence sequence for the mean difference of the losses: intervals that all contain it with a
// probability of 95 %, however often one looks. It is the normal mixture of Robbins (1970) with an estimated variance, as
// in Waudby-Smith et al., "Time-uniform central limit theory and asymptotic confidence sequences" (2024).

const (
	alpha = 0.05
	// mixture is the variance of the mixture, in examples. The intervals are tightest at about ten times as many.
	mixture = 200
)

// standardErrors returns the half width of the interval after n examples.
func standardErrors(n uint64) float64 {
	t := float64(n) / mixture
	return math.Sqrt((1 + 1/t) * math.Log((t+1)/(alpha*alpha)))
}

// difference returns the mean difference of the losses in all, side 0 minus side 1, and the half width of its interval. It needs
// at least two examples.
func difference(all []Pairs) (mean, halfWidth float64) {
	var examples uint64
	var squares, largest float64
	for _, p := range all {
		examples += p.Examples
		squares += p.Squares
		largest = max(largest, p.Largest)
	}
	total := periods(all, 1)[0]
	mean = total.Sum / total.Weight

	// Examples are not independent if they have one sender, or if one state of the models answers all while their
	// labels are late. The variance between periods of the trial reflects that.
	variance := squares
	for _, n := range []int{32, 16, 8} {
		between := 0.0
		for _, b := range periods(all, n) {
			off := b.Sum - mean*b.Weight
			between += off * off
		}
		variance = max(variance, between*float64(n)/float64(n-3)) // the variance of Student's t, since there are few periods
	}
	// Rare examples with large weights may have been fewer than usual so far, so one more is assumed.
	variance += largest * largest
	return mean, standardErrors(examples) * math.Sqrt(variance) / total.Weight
}

// lately returns the sum of the differences over the last quarter of the examples.
func lately(all []Pairs) float64 { return periods(all, 4)[3].Sum }

// periods divides the blocks of each proxy into n runs, and adds those of all proxies.
func periods(all []Pairs, n int) []Block {
	sums := make([]Block, n)
	for _, p := range all {
		for i, b := range p.Blocks {
			to := &sums[i*n/len(p.Blocks)]
			to.Sum += b.Sum
			to.Weight += b.Weight
		}
	}
	return sums
}
