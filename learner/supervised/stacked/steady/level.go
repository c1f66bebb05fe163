package steady

// tally describes the targets of some rows. The zero value has none.
type tally struct {
	rows, weight float64
	mean, square float64 // the weighted means of the targets and of their squares
}

func (t tally) plus(other tally) tally {
	t.rows += other.rows
	t.weight += other.weight
	if other.weight > 0 {
		approach(&t.mean, other.mean, other.weight/t.weight)
		approach(&t.square, other.square, other.weight/t.weight)
	}
	return t
}

// times returns the tally with each row counted x times.
func (t tally) times(x float64) tally { return tally{x * t.rows, x * t.weight, t.mean, t.square} }

func (t tally) variance() float64 { return max(t.square-square(t.mean), 0) }

// latest describes the latest targets, to detect that their level has changed.
type latest struct{ mean, variance float64 }

// add learns a row with a step, given the mean of all targets.
func (l *latest) add(x *Row, mean, step float64) {
	approach(&l.mean, x.Target, min(x.Weight*step, 1))
	approach(&l.variance, square(x.Weight*(x.Target-mean)), step)
}

// The latest targets can be this many standard errors from the mean of all. From the first on, the level is in doubt, and from
// the second on, it has changed.
const doubtfulLevel, changedLevel = 2.5, 4

// areBeyond reports whether the latest targets are more than some standard errors from the mean of all. step is as for add.
func (l *latest) areBeyond(standardErrors float64, all tally, step float64) bool {
	if all.rows*step < 2 { // the tally has little else than the latest rows
		return false
	}

	// The latest rows may lack the rare large targets, or have one of a size that was never seen. So the larger variance counts.
	variance := max(all.variance(), l.variance)

	// The squared weights of the latest rows add up to at most 0.6 steps. These rows are in both means, which brings those closer.
	chance := variance * (0.6*step - 1/all.rows)
	return square(l.mean-all.mean) > square(standardErrors)*chance
}
