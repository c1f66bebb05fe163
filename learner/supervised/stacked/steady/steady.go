// Package steady estimates noisy targets that are never negative, such as claims, so that the estimates add up to the targets.
//
// A blend that follows the latest rows takes a few large targets, or their absence, for a change. Its level is then far from
// the mean. This blend keeps the mean of all targets as its level, and takes from each expert only how a row compares with
// other rows. It gives way if the level changes, or if following the latest rows has proved better.
package steady

// The experts of a blend. The mean answer of each is known only from earlier rows, so it should change slowly.
const (
	Linear = iota
	LinearLog
	Network
	NetworkLog
	Following // the blend that follows the latest rows
	Experts
)

// Answers has the estimate of each expert, as a multiple of a positive number that moves with their levels.
type Answers [Experts]float64

// LargestAnswer and the other limits keep the products of a blend's numbers finite.
const LargestAnswer, largestTarget, largestShare = 1e6, 1e120, 4

// Blend has the mean of the targets since their level last changed, and the shares of the experts. The zero value has
// learned nothing.
type Blend struct {
	State
	unsent tally // the targets since the last diff
}

// State is the part of a blend that is stored and mixed.
type State struct {
	restarts    uint64 // how often the level has changed
	common, own tally  // the targets that all servers know, and those that this one has learned since the last MIX
	fit
}

// fit is the part of a blend that a MIX averages.
type fit struct {
	rows    float64 // the rows that it has learned
	means   Answers // the recent mean of each expert's answers
	squares leastSquares
	errors  errors
	latest  latest
}

func (s *State) targets() tally { return s.common.plus(s.own) }

// Mean returns the weighted mean of the targets.
func (s *State) Mean() float64 { return s.targets().mean }

// Applies reports whether the blend should answer for a model that has learned a number of rows.
func (b *Blend) Applies(modelRows float64) bool {
	const (
		fewestRows = 100
		longEnough = 4096 // the rows after which a new level counts as lasting, however old the model is
		leastNoise = 0.5  // with smaller errors, as a share of the mean, the latest rows show the level well enough
	)
	all := b.targets()
	lasting := all.rows >= min(max(modelRows*2/3, fewestRows), longEnough)
	noisy := all.mean > 0 && b.errors.noise > square(leastNoise*all.mean)
	contradicted := b.errors.showHarm() || b.latest.areBeyond(doubtfulLevel, all, b.recentStep())
	return lasting && noisy && !contradicted
}

// Factors returns by how much the estimate rises with the answer of each expert.
func (b *Blend) Factors() (factors Answers) {
	total := 0.0
	for _, share := range b.squares.shares {
		total += share
	}

	scale := b.Mean() / max(total, 1) // shares above 1 in total could give negative estimates
	for k, share := range b.squares.shares {
		factors[k] = scale * share / b.unit(k)
	}
	return factors
}

// unit returns what the answers of an expert are divided by. The floor keeps an expert that answers about 0 from being magnified.
func (f *fit) unit(expert int) float64 { return max(f.means[expert], 0.25) }

// Estimate returns the estimate for a row.
func (b *Blend) Estimate(answers *Answers) float64 {
	estimate := b.Mean()
	for k, factor := range b.Factors() {
		estimate += factor * (answers[k] - b.means[k])
	}
	return max(estimate, 0)
}

// Count adds a target to the mean. Every learned row needs that, whereas Fit may get a sample of them.
func (b *Blend) Count(target, weight float64) {
	const memory = 1 << 17 // the rows over which the mean fades
	const keep = 1 - 1.0/memory
	row := tally{1, weight, target, square(target)}
	b.common = b.common.times(keep)
	b.own = b.own.times(keep).plus(row)
	b.unsent = b.unsent.times(keep).plus(row)
}

// Row is what a blend learns from.
type Row struct {
	Target    float64
	Weight    float64 // as a multiple of the usual weight
	Answers   Answers // from before the experts have learned the row
	Following float64 // the answer of that expert, in the unit of the targets
}

// Fit learns from a row that has not been counted yet.
func (b *Blend) Fit(x *Row) {
	const memory = 1 << 14 // the rows over which the shares and the errors fade
	all := b.targets()
	if all.mean <= 0 {
		return
	}
	if b.rows == 0 { // the earlier rows may have the only large target so far
		b.errors.noise = all.variance()
	}
	b.errors.add(x, b.Estimate(&x.Answers), 2/(min(all.rows, memory)+2))

	b.rows = min(b.rows+1, memory)
	slow, fast := 2/(b.rows+1), b.recentStep()

	var offsets [Experts]float64
	for k, answer := range x.Answers {
		offsets[k] = all.mean * (answer - b.means[k]) / b.unit(k)
		approach(&b.means[k], answer, min(x.Weight*fast, 1))
	}
	b.squares.add(&offsets, x.Target-all.mean, min(x.Weight*slow, 1))
	priors := priorsFor(b.squares.explained(Following, b.errors.noise))
	b.squares.solve(priors, slow*b.errors.noise)

	b.latest.add(x, all.mean, fast)
	if b.latest.areBeyond(changedLevel, all, fast) {
		b.Restart()
	}
}

// recentStep returns the part of the recent means that a row replaces. A young model changes faster.
func (f *fit) recentStep() float64 {
	const window = 1000
	return max(3/(f.rows+2), 1.0/window)
}

// Restart forgets the targets, because their level no longer holds.
func (b *Blend) Restart() {
	b.restarts++
	b.common, b.own, b.unsent = tally{}, tally{}, tally{}
}

// SetMeansOfNetwork replaces the mean answers that depend on the network, which has changed without new rows.
func (b *Blend) SetMeansOfNetwork(means *Answers) { copy(b.means[Network:], means[Network:]) }

// approach moves a mean towards a number by a step from 0 to 1.
func approach(mean *float64, x, step float64) { *mean += step * (x - *mean) }

func square(x float64) float64 { return x * x }
