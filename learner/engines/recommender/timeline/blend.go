package timeline

// The signals that speak for an item. Most are logarithms, so a weighted sum multiplies their evidence.
const (
	taste      = iota // the votes of users with similar items
	interest          // the votes of users who had the user's latest items, for what they took around then
	sequel            // the votes of the same users for what they took right afterwards
	surge             // how often the item was taken in the last few dozen events
	trend             // how often it was taken in the last few thousand events
	pace              // the rate at which its latest takers came
	novelty           // how recently the first user took it
	popularity        // how many users like it
	owned             // 1 if the user has it
	habit             // how often the user took it
	freshness         // how recently the user took it
	signals
)

// vector has a number for each signal.
type vector [signals]float64

func (v *vector) dot(other *vector) (sum float64) {
	for i := range v {
		sum += v[i] * other[i]
	}
	return sum
}

func (v *vector) add(factor float64, other *vector) {
	for i := range v {
		v[i] += factor * other[i]
	}
}

// Groups of users, each with its own blend.
const (
	strangers = iota // users without any known item
	regulars
	audiences
)

// blend is a multinomial logit model of the item that a user takes next. It learns by online Newton steps.
type blend struct {
	weights   vector
	curvature [signals]vector // the decayed sum of the gradients' outer products
}

func (b *blend) add(share float64, other *blend) {
	b.weights.add(share, &other.weights)
	for i := range b.curvature {
		b.curvature[i].add(share, &other.curvature[i])
	}
}

// priors are the blends before any rehearsal.
var priors = [audiences]blend{
	strangers: {weights: vector{surge: 0.1, trend: 0.3, pace: 0.4, novelty: 0.1, popularity: 0.3}},
	regulars: {weights: vector{
		taste: 0.5, interest: 0.8, sequel: 0.15, trend: 0.2, pace: 0.35, novelty: 0.1, popularity: -0.6,
		owned: 1, habit: 0.7, freshness: 0.2,
	}},
}

// floors are the lowest weights. They keep a long calm period from making the model blind to the next change.
var floors = [audiences]vector{
	strangers: {trend: 0.1, pace: 0.4, popularity: -1},
	regulars:  {taste: 0.1, interest: 0.05, popularity: -1, owned: -maxWeight, freshness: -maxWeight},
}

const (
	maxWeight = 10
	// memory is about the number of rehearsals that determine a blend.
	memory = 256
	// stiffness is the curvature before any rehearsal, which limits the first steps.
	stiffness = 8
)

// lesson is an item that a user took.
type lesson struct {
	gradient vector  // the gradient of the item's log likelihood
	share    float64 // the item's share of its event
}

// learn takes a step towards the items of one event.
func (b *blend) learn(lessons []lesson, floor *vector) {
	for i := range b.curvature {
		b.curvature[i].add(-1.0/memory, &b.curvature[i])
	}

	var gradient vector
	for _, l := range lessons {
		gradient.add(l.share, &l.gradient)
		for i := range b.curvature {
			b.curvature[i].add(l.share*l.gradient[i], &l.gradient)
		}
	}

	// Projected Gauss-Seidel iteration finds the Newton step within the bounds of the weights.
	const sweeps = 32
	var step vector
	for range sweeps {
		for i := range step {
			residual := gradient[i] - b.curvature[i].dot(&step) - stiffness*step[i]
			free := step[i] + residual/(b.curvature[i][i]+stiffness)
			step[i] = min(max(free, floor[i]-b.weights[i]), maxWeight-b.weights[i])
		}
	}
	b.weights.add(1, &step)
}
