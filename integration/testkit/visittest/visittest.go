// Package visittest simulates the visitors of a site whose banners a bandit chooses.
package visittest

import (
	"math"
	"math/rand/v2"
	"slices"
)

// Visitor is the context of a choice.
type Visitor struct {
	Member bool
	Device int // 0 to 2
}

// Pull is an arm that a visitor has seen.
type Pull struct {
	Visitor
	Arm    int
	Reward float64
}

// Policy is a bandit under test.
type Policy interface {
	// SetArms replaces the list of available arms.
	SetArms(arms []int)
	// Train learns logged pulls.
	Train(pulls []Pull)
	// Choose sets the arms of pulls.
	Choose(pulls []Pull)
	// Reward learns the pulls of the last call of Choose.
	Reward(pulls []Pull)
}

// Situation describes how visitors click.
type Situation struct {
	Name string
	// Rates returns the click rates by arm. Arms with the rate 0 do not exist. Time counts visitors, and is negative in the log.
	Rates  func(time int, v Visitor) []float64
	Logged int  // number of logged visitors; each saw the best arm or, in a fifth of the cases, any arm
	Money  bool // whether a click brings a random amount instead of 1
}

// Clicks are the expected clicks per visitor with a policy's arms, with the best ones, and with random ones.
type Clicks struct{ Chosen, Best, Random float64 }

// Regret returns the lost clicks as a share of those that random choice loses.
func (c Clicks) Regret() float64 { return (c.Best - c.Chosen) / (c.Best - c.Random) }

// batch is the number of visitors who are served before their rewards are reported.
const batch = 100

// Run trains a policy with the log, and then lets it serve a number of visitors.
func (s Situation) Run(p Policy, seed uint64, visitors int) (mean Clicks) {
	random := rand.New(rand.NewPCG(seed, 1))
	for time := -s.Logged; time < visitors; time += batch {
		arms := s.arms(time)
		p.SetArms(arms)
		pulls := s.arrivals(time, arms, random)
		if time < 0 {
			s.click(time, pulls, random)
			p.Train(pulls)
			continue
		}

		p.Choose(pulls)
		s.click(time, pulls, random)
		p.Reward(pulls)

		for _, pull := range pulls {
			rates := s.Rates(time, pull.Visitor)
			mean.Chosen += rates[pull.Arm] / float64(visitors)
			mean.Best += slices.Max(rates) / float64(visitors)
			for _, rate := range rates {
				mean.Random += rate / float64(len(arms)*visitors)
			}
		}
	}
	return mean
}

func (s Situation) arms(time int) (arms []int) {
	for arm, rate := range s.Rates(time, Visitor{}) {
		if rate > 0 {
			arms = append(arms, arm)
		}
	}
	return arms
}

// arrivals returns the next visitors. Logged visitors already have an arm.
func (s Situation) arrivals(time int, arms []int, random *rand.Rand) []Pull {
	pulls := make([]Pull, batch)
	for i := range pulls {
		pulls[i].Visitor = Visitor{Member: random.IntN(4) == 0, Device: random.IntN(3)}
		if time >= 0 {
			continue
		}
		rates := s.Rates(time, pulls[i].Visitor)
		pulls[i].Arm = slices.Index(rates, slices.Max(rates))
		if random.IntN(5) == 0 {
			pulls[i].Arm = arms[random.IntN(len(arms))]
		}
	}
	return pulls
}

// click draws the rewards of pulls.
func (s Situation) click(time int, pulls []Pull, random *rand.Rand) {
	for i, pull := range pulls {
		amount := 1.0
		if s.Money {
			amount = math.Exp(3 + 0.7*random.NormFloat64())
		}
		if random.Float64() < s.Rates(time, pull.Visitor)[pull.Arm] {
			pulls[i].Reward = amount
		}
	}
}
