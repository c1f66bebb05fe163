package classifier

// The confidence-weighted methods have a variance for each weight and change a
// weight less the smaller its variance is. The file confidence.go in
// learner/supervised/linear has the formulas and names the papers.
var (
	cw = rule{
		regularized: true, variances: true,
		learn: func(c *constants, x example) (change, outcome) {
			u, due := c.confident.CW(x.margin, x.variance)
			if !due {
				return change{}, register
			}
			return change{confident: u}, update
		},
	}
	arow = rule{
		regularized: true, variances: true,
		learn: func(c *constants, x example) (change, outcome) {
			if x.margin >= 1 {
				return change{}, register
			}
			return change{confident: c.confident.AROW(1-x.margin, x.variance)}, update
		},
	}
	nherd = rule{
		regularized: true, variances: true,
		learn: func(c *constants, x example) (change, outcome) {
			if x.margin >= 1 {
				return change{}, register
			}
			return change{confident: c.confident.NHERD(1-x.margin, x.variance)}, update
		},
	}
)
