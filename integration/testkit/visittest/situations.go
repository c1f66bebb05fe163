package visittest

import "math"

// history is the number of logged visitors in the situations that begin with a change.
const history = 100_000

// Situations are the scenarios in docs/quality.md.
var Situations = []Situation{
	{Name: "nothing changes", Rates: personal},
	{Name: "money, unscaled", Rates: personal, Money: true},
	{Name: "click rates of 0.2 to 0.6 %", Rates: change(nil, []float64{0.003, 0.006, 0.004, 0.002})},
	BestFalls,
	{Name: "the worst arm rises", Logged: history, Rates: change(usual, []float64{0.08, 0.05, 0.04, 0.14})},
	BetterAdded,
	{Name: "arms come and go", Rates: rotating},
	AllFall,
	{Name: "all rates follow a daily cycle", Rates: daily},
	{Name: "nothing changes after a log", Logged: history, Rates: personal},
}

// These situations have tests of their own.
var (
	BestFalls   = Situation{Name: "the best arm falls", Logged: history, Rates: change(usual, []float64{0.02, 0.05, 0.04, 0.03})}
	BetterAdded = Situation{Name: "a better arm is added", Logged: history, Rates: added}
	AllFall     = Situation{Name: "all rates fall together", Logged: history, Rates: change(usual, scaled(usual, 0.5))}
)

var usual = []float64{0.08, 0.05, 0.04, 0.03}

func scaled(rates []float64, factor float64) []float64 {
	result := make([]float64, len(rates))
	for arm, rate := range rates {
		result[arm] = rate * factor
	}
	return result
}

// change gives all visitors the same rates, which change at the end of the log.
func change(before, after []float64) func(int, Visitor) []float64 {
	return func(time int, _ Visitor) []float64 {
		if time < 0 {
			return before
		}
		return after
	}
}

// personal has a best arm for each device, and another one for members.
func personal(_ int, v Visitor) []float64 {
	rates := []float64{0.04, 0.04, 0.04, 0.03}
	rates[v.Device] = 0.06
	if v.Member {
		rates[3] = 0.09
	}
	return rates
}

// added gains an arm that is better by half. Members click ten times as often as guests.
func added(time int, v Visitor) []float64 {
	rates := []float64{0.02, 0.015, 0.01}
	if time >= 0 {
		rates = append(rates, 0.03)
	}
	if v.Member {
		return scaled(rates, 10)
	}
	return rates
}

// rotating replaces the oldest of five arms after each 3,000 visitors.
func rotating(time int, v Visitor) []float64 {
	oldest := time / 3000
	rates := make([]float64, oldest+5)
	for arm := oldest; arm < len(rates); arm++ {
		rates[arm] = 0.02 + 0.01*float64(arm*5%7)
	}
	if v.Member {
		return scaled(rates, 3)
	}
	return rates
}

// daily varies all rates by a factor of four within each 10,000 visitors.
func daily(time int, _ Visitor) []float64 {
	return scaled(usual, 1+0.6*math.Sin(2*math.Pi*float64(time)/10_000))
}
