package steady

import "math"

// leastSquares fits the shares of the experts. The mean squared error is a constant plus
// shares·curvature·shares - 2·pull·shares.
type leastSquares struct {
	shares, pull [Experts]float64
	curvature    [Experts][Experts]float64
}

// add moves the sums towards a row by a step. The experts' answers and the target are given as distances from their means.
func (l *leastSquares) add(answers *[Experts]float64, target, step float64) {
	for k, a := range answers {
		approach(&l.pull[k], a*target, step)
		for j, b := range answers {
			approach(&l.curvature[k][j], a*b, step)
		}
	}
}

// prior is the share of an expert before any rows, and how many standard errors of its evidence do not count.
type prior struct{ share, doubt float64 }

// explained returns the part of the targets' variance that an expert explains alone, given the variance that remains.
func (l *leastSquares) explained(expert int, noise float64) float64 {
	pull := max(l.pull[expert], 0)
	signal := pull * (pull / (l.curvature[expert][expert] + 1e-200))
	return signal / (signal + noise + 1e-200)
}

// priorsFor returns the priors for the part of the targets' variance that the inputs explain.
//
// The levels of all but the linear experts wander more than their mean answers can show, so these must not get a share by chance.
// But the more of the variance the inputs explain, the less that matters, and the more a cautious blend would lose.
func priorsFor(explained float64) [Experts]prior {
	const doubt, weak, strong = 2, 0.05, 0.25
	trust := min(max((explained-weak)/(strong-weak), 0), 1)
	return [Experts]prior{
		LinearLog:  {share: 0.2 * (1 - trust)},
		Network:    {doubt: doubt},
		NetworkLog: {doubt: doubt},
		Following:  {share: trust, doubt: doubt * (1 - trust)},
	}
}

// solve makes one sweep of coordinate descent. uncertainty is the mean squared error divided by the rows in the sums.
func (l *leastSquares) solve(priors [Experts]prior, uncertainty float64) {
	const firmness = 8 // the inverse of the variance of a prior share
	ridge := firmness*uncertainty + 1e-200

	// A total above 1 is penalized. Blend.Factors would otherwise lower the useful shares along with the others.
	penalty := 0.0
	for k := range Experts {
		penalty += l.curvature[k][k]
	}

	for k, prior := range priors {
		standardError := math.Sqrt(uncertainty) * math.Sqrt(l.curvature[k][k])
		pull := l.pull[k] + ridge*prior.share - prior.doubt*standardError
		curvature := l.curvature[k][k] + ridge
		room := 1.0
		for j, share := range l.shares {
			if j != k {
				pull -= l.curvature[k][j] * share
				room -= share
			}
		}
		if pull > room*curvature {
			pull += penalty * room
			curvature += penalty
		}
		l.shares[k] = min(max(pull/curvature, 0), largestShare)
	}
}
