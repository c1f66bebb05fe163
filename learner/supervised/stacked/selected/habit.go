package selected

import "math"

// habit is what is normal for a stream. In many streams, the latest classes predict the next one,
// and clients gain from a model that follows them. Such runs are not bursts.
type habit struct {
	rows    float64
	credits forecasts // how many rows each forecast has explained
	gain    float64   // the log likelihood per row by which the mixture of the forecasts beats the usual shares

	// allowance is how many more rows may teach the habit. Only a change of the class adds to it, so that
	// long runs, as of nightly labels, never become normal.
	allowance float64
}

// forecasts are the probabilities of a row's class by the usual shares, by the recent ones, and by the previous row.
type forecasts [3]float64

const (
	byUsual = iota
	byRecent
	byPrevious
)

func newForecasts(usual, recent float64, repeated bool) forecasts {
	if repeated {
		return forecasts{usual, recent, 1}
	}
	return forecasts{usual, recent, 0}
}

// presumedRows limits the rows that are presumed to be independent, so that those of the stream soon outweigh them.
const presumedRows = 512

// presume counts a number of rows whose order is unknown as independent.
func (h *habit) presume(rows float64) {
	if h.rows < presumedRows {
		rows = min(rows, presumedRows-h.rows)
		h.rows += rows
		h.credits[byUsual] += rows / 5 // the part that fading leaves
	}
}

// weigh learns a row, and returns what it adds to the evidence for a burst.
func (h *habit) weigh(f forecasts, evidence float64) float64 {
	const (
		switchAllowance, mostAllowance = 8, 128
		longestSpan                    = 4096
		halvingGain                    = 0.01
	)
	if h.rows == 0 {
		h.presume(presumedRows / 2)
	}
	var explained forecasts
	total, credits := 0.0, 0.0
	for i, p := range f {
		explained[i] = (h.credits[i] + 1) * p
		total += explained[i]
		credits += h.credits[i] + 1
	}
	expected := total / credits
	h.allowance = max(h.allowance-1, 0)
	if f[byPrevious] == 0 {
		h.allowance = min(h.allowance+switchAllowance, mostAllowance)
	}
	if evidence <= threshold && h.allowance > 0 {
		weight := 1 / (1 + evidence*evidence/20) // the beginning of a burst must not make the rest of it look normal
		fading := weight / min(h.rows/4+2, longestSpan)
		h.rows++
		h.gain += fading * (math.Log(expected/f[byUsual]) - h.gain)
		for i := range h.credits {
			h.credits[i] += weight*explained[i]/total + tiny - fading*h.credits[i]
		}
	}
	// The more a stream's rows depend on each other, the less evidence each of them is.
	return math.Log(f[byRecent]/expected) / (1 + max(h.gain, 0)/halvingGain)
}
