package outliergroup

import "github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"

// Advice is how to call predict for a group, and which rows of the sample are then alarms. It is zero if no threshold is of use.
type Advice struct {
	Threshold float64 `json:"threshold,omitempty"`
	RowByRow  bool    `json:"row_by_row,omitempty"`
	Found     int     `json:"found"`  // alarms among the rows of the group
	Others    int     `json:"others"` // alarms among the other rows; an estimate for a large sample
}

// merit is higher for better advice.
func (a Advice) merit() int {
	const worth = 10 // how many other alarms are acceptable for one more row of the group
	return worth*a.Found - a.Others
}

// scores are the anomaly scores of a sample's rows.
type scores struct {
	group, others []float64
	stride        int // how many rows each scored row outside the group stands for
}

// advice returns the best threshold from tails.Alarm down to 1, in tenths.
func (s scores) advice() Advice {
	var best []Advice // all thresholds with the best merit
	for tenths := 10 * tails.Alarm; tenths >= 10; tenths-- {
		switch a := s.at(float64(tenths) / 10); {
		case len(best) == 0 || a.merit() > best[0].merit():
			best = []Advice{a}
		case a.merit() == best[0].merit():
			best = append(best, a)
		}
	}

	switch {
	case best[0].merit() <= 0:
		return Advice{}
	case best[0].Threshold == tails.Alarm:
		return best[0]
	}
	return best[len(best)/2] // the middle one leaves a margin for later rows
}

// at returns the effect of a threshold.
func (s scores) at(threshold float64) Advice {
	return Advice{Threshold: threshold, Found: alarms(s.group, threshold), Others: s.stride * alarms(s.others, threshold)}
}

func alarms(scores []float64, threshold float64) (n int) {
	for _, score := range scores {
		if score >= threshold {
			n++
		}
	}
	return n
}
