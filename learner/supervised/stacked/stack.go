package stacked

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The experts are the current and the averaged weights of each model. An expert's number is the sum of the following flags,
// so 0 is the current weights of the first linear model.
const (
	averaged  = 1
	networked = 2
	logarithm = 4 // set if it predicts the logarithm of a regression's target
	experts   = 8
)

// stack is a weighted sum of the experts' answers. It is fitted to what they answered before they
// learned each row, so it blends and calibrates at once (Wolpert 1992).
//
// Experts that are not members have no share. Shares are not negative, and need not add up to 1: a
// classifier's larger shares make its answers more confident.
type stack struct {
	members []int   // the experts that the model has
	limit   float64 // the largest share that solve gives
	stackState
}

// stackState is the part of a stack that is learned, stored and mixed.
type stackState struct {
	shares [experts]float64
	// The recent loss is approximately shares·curvature·shares/2 - pull·shares.
	pull      [experts]float64
	curvature [experts][experts]float64
	noise     float64 // the recent squared error of a regression
}

func newStack(regression, network bool) (s stack) {
	s.limit = 4
	if regression {
		s.limit = 1
	}

	// The bits of an expert's number say what it needs. Only a regression has targets whose logarithm can be learned.
	for k := range experts {
		lacksTargets := k&logarithm != 0 && !regression
		lacksNetwork := k&networked != 0 && !network
		if !lacksTargets && !lacksNetwork {
			s.members = append(s.members, k)
		}
	}
	for _, k := range s.members {
		s.shares[k] = 1 / float64(len(s.members))
	}
	return s
}

// blend sets out to the weighted sum of the answers.
func (s *stack) blend(answers *[experts][]float64, out []float64) {
	clear(out)
	for _, k := range s.members {
		if share := s.shares[k]; share != 0 {
			for i, x := range answers[k][:len(out)] {
				out[i] += share * x
			}
		}
	}
}

// networkShare returns the part of all shares that the network has.
func (s *stack) networkShare() float64 {
	network, all := 0.0, 1e-300
	for k, share := range s.shares {
		all += share
		if k&networked != 0 {
			network += share
		}
	}
	return network / all
}

// fading returns the part of the past that a row replaces, given the number of earlier rows. The
// past fades faster the more informative the row is, which doubt measures from 0 to 1.
func fading(rows, doubt float64) float64 { return min(max(doubt/1000, 3/(rows+4)), 1) }

// learn adds the gradient and the curvature of a row's loss, after decaying the sums by the factor keep.
func (s *stack) learn(gradient *[experts]float64, curvature *[experts][experts]float64, keep float64) {
	for _, k := range s.members {
		pull := keep*s.pull[k] - gradient[k]
		for _, j := range s.members {
			s.curvature[k][j] = keep*s.curvature[k][j] + curvature[k][j]
			pull += curvature[k][j] * s.shares[j]
		}
		s.pull[k] = pull
	}
}

// solve moves the shares towards those with the least recent loss.
func (s *stack) solve() {
	// Make one sweep of coordinate descent, with a ridge towards equal shares.
	for _, k := range s.members {
		rest := s.pull[k] + 1/float64(len(s.members))
		for _, j := range s.members {
			if j != k {
				rest -= s.curvature[k][j] * s.shares[j]
			}
		}
		s.shares[k] = min(max(rest/(max(s.curvature[k][k], 0)+1), 0), s.limit)
	}
	s.exchange()

	// Rows that cannot be predicted, as while a column is missing, must not erase the ranking of answers.
	lacking := 0.1
	for _, k := range s.members {
		lacking -= s.shares[k]
	}
	for i := 0; i < len(s.members) && lacking > 0; i++ {
		s.shares[s.members[i]] += lacking / float64(len(s.members))
	}
}

// exchange moves a share from the expert that needs it least to the one that needs it most. Steps in single
// coordinates hardly do that between experts that answer alike.
func (s *stack) exchange() {
	var gains [experts]float64
	from, to := -1, -1
	for _, k := range s.members {
		gains[k] = s.pull[k] - s.shares[k]
		for _, j := range s.members {
			gains[k] -= s.curvature[k][j] * s.shares[j]
		}
		if s.shares[k] > 0 && (from < 0 || gains[k] < gains[from]) {
			from = k
		}
		if s.shares[k] < s.limit && (to < 0 || gains[k] > gains[to]) {
			to = k
		}
	}
	if from < 0 || to < 0 || gains[to] <= gains[from] {
		return
	}

	// The step minimizes the loss along the exchange, as far as both shares stay in their range.
	curvature := max(s.curvature[from][from]+s.curvature[to][to]-2*s.curvature[from][to], 0) + 2
	step := min((gains[to]-gains[from])/curvature, s.shares[from], s.limit-s.shares[to])
	s.shares[from] -= step
	s.shares[to] += step
}

// fade keeps only a share of the past.
func (s *stack) fade(keep float64) {
	for k := range experts {
		s.pull[k] *= keep
		for j := range experts {
			s.curvature[k][j] *= keep
		}
	}
}

// learnLabel learns from the experts' logits, and the probabilities of their blend. A pace below 1 makes
// both the row count less and the past fade more slowly.
func (s *stack) learnLabel(answers *[experts][]float64, p []float64, right int, weight, pace, rows float64) {
	const outer = 0.1 // the part of the curvature that is from the gradient, which bounds the effect of a surprise
	weight *= pace

	// Compute the derivatives of the log loss with respect to the shares.
	var gradient, mean [experts]float64
	var curvature [experts][experts]float64
	for i, k := range s.members {
		a := answers[k][:len(p)]
		for l, x := range p {
			mean[k] += x * a[l]
		}
		gradient[k] = mean[k] - a[right]
		for _, j := range s.members[:i+1] {
			sum, b := 0.0, answers[j][:len(p)]
			for l, x := range p {
				sum += x * a[l] * b[l]
			}
			curvature[k][j] = weight * ((1-outer)*(sum-mean[k]*mean[j]) + outer*gradient[k]*gradient[j])
			curvature[j][k] = curvature[k][j]
		}
	}
	for k := range gradient {
		gradient[k] *= weight
	}

	// A confident answer says little about the shares, so it replaces less of the past.
	doubt := 1.0
	for _, x := range p {
		doubt -= x * x
	}
	s.learn(&gradient, &curvature, 1-pace*fading(rows, min(1, 2*doubt)))
}

// A young stack estimates its noise from the latest 1/noiseShare of its rows, because the noise falls fast.
const noiseShare = 5

// learnValue learns from the experts' standardized values, whose blend was lower than the target by
// off. It returns the weight that the row has had.
func (s *stack) learnValue(answers *[experts][]float64, off, weight, pace, rows float64) float64 {
	const furthest = 5 // the loss is linear beyond this multiple of the usual error
	limit := max(furthest*math.Sqrt(s.noise), shape.LargestError)
	s.noise += (min(off*off, limit*limit+1e-3) - s.noise) / min(1+(rows-1)/noiseShare, 1000)
	weight *= pace * min(1, limit/(math.Abs(off)+1e-9)) / (s.noise + 1e-6)

	// The target is the blend plus its error.
	target := off
	var values [experts]float64
	for _, k := range s.members {
		values[k] = answers[k][0]
		target += s.shares[k] * values[k]
	}

	// The loss is quadratic, so these are the sums of a weighted least squares fit.
	keep := 1 - pace*fading(rows, 1)
	for _, k := range s.members {
		weighted, row := weight*values[k], &s.curvature[k]
		s.pull[k] = keep*s.pull[k] + weighted*target
		for _, j := range s.members {
			row[j] = keep*row[j] + weighted*values[j]
		}
	}
	return weight
}

// each yields all numbers.
func (s *stackState) each(yield func(*float64) bool) {
	for k := range experts {
		for j := range experts {
			if !yield(&s.curvature[k][j]) {
				return
			}
		}
		if !yield(&s.pull[k]) || !yield(&s.shares[k]) {
			return
		}
	}
	yield(&s.noise)
}

func (s *stackState) numbers() (all []float64) {
	for x := range s.each {
		all = append(all, *x)
	}
	return all
}

// approach moves all numbers towards those of another stack by a share.
func (s *stackState) approach(other *stackState, share float64) {
	to := other.numbers()
	for x := range s.each {
		*x = (1-share)**x + share*to[0]
		to = to[1:]
	}
}

func readStack(d *mpack.Decoder) (s stackState) {
	numbers := s.numbers()
	flat.Fill(d, numbers, 1e100)
	for x := range s.each {
		*x = numbers[0]
		numbers = numbers[1:]
	}
	for _, share := range s.shares {
		flat.Require(d, 0 <= share && share <= 5 && s.noise >= 0)
	}
	return s
}
