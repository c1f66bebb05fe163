package classifier

// perceptron moves the weights by the whole vector after each mistake
// (Rosenblatt 1958).
var perceptron = rule{
	learn: func(_ *constants, x example) (change, outcome) {
		if x.right {
			return change{}, ignore
		}
		return change{tau: 1}, update
	},
}
