package steady

// errors compares the blend with the one that follows the latest rows.
type errors struct {
	noise float64 // the mean squared error of the better estimate for each row

	// harm is by how much the blend's squared errors exceed the other's, summed over the run of rows up to now for which
	// that is largest (Page 1954).
	harm float64
}

// The harm is measured in multiples of the noise.
const (
	provenHarm    = 14    // chance hardly ever explains this much
	mostHarm      = 28    // so that the blend can return
	mostHarmOfRow = 4     // so that a few lucky estimates of large targets prove nothing
	toleratedHarm = 0.005 // for each row
)

// add learns the blend's estimate for a row. step is the part of the past that the row replaces.
func (e *errors) add(x *Row, estimate, step float64) {
	own, other := x.Weight*square(x.Target-estimate), x.Weight*square(x.Target-x.Following)
	approach(&e.noise, min(own, other), step)

	excess := min(own-other, mostHarmOfRow*e.noise) - toleratedHarm*e.noise
	e.harm = min(max((1-step)*e.harm+excess, 0), mostHarm*e.noise)
}

func (e *errors) showHarm() bool { return e.harm >= provenHarm*e.noise }
