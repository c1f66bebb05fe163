package classifier

// The passive-aggressive methods move the weights just far enough to reach a
// margin of 1 (Crammer et al., JMLR 7, 2006). The regularization weight limits
// the step of PA1 and dampens that of PA2.
var (
	pa = rule{
		learn: func(c *constants, x example) (change, outcome) {
			if x.margin > 1 {
				return change{}, ignore
			}
			return passiveAggressive(x, func(loss, norm float64) float64 { return loss / float64(2*norm) })
		},
	}
	pa1 = rule{
		regularized: true,
		learn: func(c *constants, x example) (change, outcome) {
			return passiveAggressive(x, func(loss, norm float64) float64 {
				if tau := loss / float64(2*norm); tau < c.c {
					return tau
				}
				return c.c
			})
		},
	}
	pa2 = rule{
		regularized: true,
		learn: func(c *constants, x example) (change, outcome) {
			return passiveAggressive(x, func(loss, norm float64) float64 {
				return loss / (float64(2*norm) + c.halfInverse)
			})
		},
	}
)

func passiveAggressive(x example, tau func(loss, norm float64) float64) (change, outcome) {
	loss, norm := 1-x.margin, x.vector.Square()
	if loss < 0 || norm == 0 {
		return change{}, register
	}
	return change{tau: tau(loss, norm)}, update
}
