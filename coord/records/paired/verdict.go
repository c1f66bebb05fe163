package paired

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// The values of Verdict.Better.
const (
	Current    = "current"
	Challenger = "challenger"
	Undecided  = "undecided"
)

// Verdict is the result of a comparison.
type Verdict struct {
	Better string `json:"better"`
	Reason string `json:"reason"`
	// Equivalent is set if the whole interval is within the margin. Better is undecided then.
	Equivalent bool        `json:"no_practical_difference"`
	Difference *Difference `json:"difference,omitempty"` // nil while there are too few examples
	Current    Metrics     `json:"current"`
	Challenger Metrics     `json:"challenger"`
	RareLabels []Recall    `json:"rare_labels,omitempty"` // the rarest first
	Calls                  // the calls that were copied to the challenger
}

// Difference is the challenger's mean loss minus that of the current model, with its interval.
type Difference struct {
	Measure trial.Measure `json:"measure"`
	Value   float64       `json:"value"`
	Low     float64       `json:"low"`
	High    float64       `json:"high"`
}

// Metrics are the weighted means of one model: Accuracy and LogLoss for a classifier, MAE and RMSE for a regression.
type Metrics struct {
	Examples uint64   `json:"examples"`
	Accuracy *float64 `json:"accuracy,omitempty"`
	LogLoss  *float64 `json:"log_loss,omitempty"`
	MAE      *float64 `json:"mae,omitempty"`
	RMSE     *float64 `json:"rmse,omitempty"`
	// Unanswered counts further examples, to which only the other model had an answer.
	Unanswered uint64 `json:"unanswered"`
}

// Recall says how many examples of a label each model has predicted correctly.
type Recall struct {
	Label      string `json:"label"`
	Examples   uint64 `json:"examples"`
	Current    uint64 `json:"current"`
	Challenger uint64 `json:"challenger"`
}

const (
	// leastExamples is the minimum number of examples for a verdict.
	leastExamples = 200
	// mostSilent is how many examples an empty model may leave unanswered before its first ones are learned.
	mostSilent = 2000
	// leastOthers is the minimum number of a classifier's examples whose label is not the most frequent one.
	leastOthers = 10
	// margin is the share of the current model's loss below which a difference has no practical value.
	margin = 0.01
	// tolerated is the largest share of missed calls or missing answers with which the comparison is still representative.
	tolerated = 0.01
	// rare is the share of the examples below which a label is rare.
	rare = 0.1
)

// Trial describes the two models as they are now.
type Trial struct {
	Regression bool
	Challenger int       // the challenger's index, as in wanted.Side
	Models     [2]uint64 // by side; see trial.ModelID
}

// comparison has the sums of all proxies.
type comparison struct {
	Trial
	parts []Pairs
	total Pairs // without the differences
}

// Decide compares the models of a trial, given the tallies of all proxies.
func Decide(t Trial, tallies []Tally) Verdict {
	c := comparison{Trial: t, total: Pairs{Labels: map[string]*Label{}}}
	v := Verdict{Better: Undecided}
	for _, tally := range tallies {
		if counted := tally.Pairs.Models[t.Challenger]; counted == 0 || counted == t.Models[t.Challenger] {
			v.Calls = v.Plus(tally.Calls[t.Challenger])
		}
		if tally.Pairs.Models == t.Models {
			c.add(tally.Pairs)
		}
	}
	v.Current, v.Challenger = c.metrics(1-t.Challenger), c.metrics(t.Challenger)
	v.RareLabels = c.rareLabels()
	if c.total.Examples == 0 && c.judgeSilence(&v) {
		return v
	}
	if c.total.Examples < leastExamples {
		v.Reason = "it is too early: the two have not answered enough of the same examples"
		return v
	}
	if !t.Regression && c.otherLabels() < leastOthers {
		v.Reason = "it is too early: almost all examples have had the same label"
		return v
	}
	v.Difference = c.difference()
	c.judge(&v)
	return v
}

func (c *comparison) add(p Pairs) {
	if p.Examples > 0 {
		c.parts = append(c.parts, p)
	}
	c.total.Measure = p.Measure
	c.total.Examples += p.Examples
	c.total.Weight += p.Weight
	for i, s := range p.Sides {
		to := &c.total.Sides[i]
		to.Loss += s.Loss
		to.Squares += s.Squares
		to.Wrong += s.Wrong
		to.Unanswered += s.Unanswered
		to.Silent += s.Silent
	}
	for name, l := range p.Labels {
		to := cmp.Or(c.total.Labels[name], new(Label))
		to.Examples += l.Examples
		to.Found[0] += l.Found[0]
		to.Found[1] += l.Found[1]
		c.total.Labels[name] = to
	}
}

func (c *comparison) metrics(side int) Metrics {
	s, weight := c.total.Sides[side], cmp.Or(c.total.Weight, 1)
	f := Metrics{Examples: c.total.Examples, Unanswered: s.Unanswered}
	if c.Regression {
		f.MAE, f.RMSE = new(s.Loss/weight), new(math.Sqrt(s.Squares/weight))
	} else {
		f.Accuracy, f.LogLoss = new(max(c.total.Weight-s.Wrong, 0)/weight), new(s.Loss/weight)
	}
	return f
}

func (c *comparison) rareLabels() (all []Recall) {
	for name, l := range c.total.Labels {
		if float64(l.Examples) < rare*float64(c.total.Examples) {
			all = append(all, Recall{name, l.Examples, l.Found[1-c.Challenger], l.Found[c.Challenger]})
		}
	}
	slices.SortFunc(all, func(a, b Recall) int {
		return cmp.Or(cmp.Compare(a.Examples, b.Examples), cmp.Compare(a.Label, b.Label))
	})
	return all
}

// otherLabels returns the number of examples whose label is not the most frequent one.
func (c *comparison) otherLabels() uint64 {
	var most uint64
	for _, l := range c.total.Labels {
		most = max(most, l.Examples)
	}
	return c.total.Examples - most
}

// signed converts a difference between the sides to one between the challenger and the current model.
func (c *comparison) signed(d float64) float64 {
	if c.Challenger == 0 || d == 0 {
		return d
	}
	return -d
}

func (c *comparison) difference() *Difference {
	mean, halfWidth := difference(c.parts)
	mean = c.signed(mean)
	return &Difference{Measure: c.total.Measure, Value: mean, Low: mean - halfWidth, High: mean + halfWidth}
}

// margin returns the smallest difference that matters.
func (c *comparison) margin() float64 {
	current := c.total.Sides[1-c.Challenger]
	if c.total.Measure == trial.ErrorRate {
		return margin * current.Wrong / c.total.Weight
	}
	return margin * current.Loss / c.total.Weight
}

// judgeSilence completes v if only one of the models has answered at all, and reports whether that is the case.
func (c *comparison) judgeSilence(v *Verdict) bool {
	current, challenger := c.total.Sides[1-c.Challenger].Silent, c.total.Sides[c.Challenger].Silent
	switch {
	case challenger > mostSilent:
		v.Reason = fmt.Sprintf("there is no verdict, because the challenger has had no answer to any of %d examples", challenger)
	case current > mostSilent && v.Refused == 0:
		v.Better = Challenger
		v.Reason = fmt.Sprintf("the challenger is better: the current model has had no answer to any of %d examples", current)
	default:
		return false
	}
	return true
}

// judge completes a verdict that has a difference.
func (c *comparison) judge(v *Verdict) {
	d, margin := v.Difference, c.margin()
	var winner string
	switch {
	case d.Low >= -margin && d.High <= margin:
	case d.High < 0 && d.Value < -margin:
		winner = Challenger
	case d.Low > 0 && d.Value > margin:
		winner = Current
	default:
		v.Reason = "it is too early to say: the difference could be chance, or too small to matter"
		return
	}
	switch doubt := c.doubt(v, winner); {
	case doubt != "":
		v.Reason = "there is no verdict, because " + doubt
	case winner == "":
		v.Equivalent, v.Reason = true, "there is no practical difference"
	default:
		v.Better, v.Reason = winner, titles[winner]+" is better"
	}
}

var titles = map[string]string{Current: "the current model", Challenger: "the challenger"}

// doubt returns why the loss alone would be misleading, or "". winner is empty if the losses are equivalent.
func (c *comparison) doubt(v *Verdict, winner string) string {
	many := func(part, rest uint64) bool { return float64(part) > tolerated*float64(part+rest) }
	recent := c.signed(lately(c.parts))
	switch {
	case v.Refused > 0 && winner != Current:
		return "the challenger refuses calls that the current model accepts"
	case many(v.Missed-min(v.Refused, v.Missed), v.Copied):
		return "the challenger has missed too many updates"
	case winner != Current && many(v.Challenger.Unanswered, c.total.Examples):
		return "the challenger has no answer to many examples"
	case winner != Challenger && many(v.Current.Unanswered, c.total.Examples):
		return "the current model has no answer to many examples"
	case winner == Current && recent < 0, winner == Challenger && recent > 0:
		return titles[winner] + " has the lower loss over the whole trial, but not lately"
	}
	for _, r := range v.RareLabels {
		own, other := r.Challenger, r.Current
		if winner == Current {
			own, other = other, own
		}
		// Doubt a winner that finds less than half as many examples of a rare label, and three standard errors fewer.
		if winner != "" && 2*own < other && float64(other-own) > 3*math.Sqrt(float64(own+other)) {
			return fmt.Sprintf("%s has the lower loss, but finds only %d of %d examples of %q, and the other model %d",
				titles[winner], own, r.Examples, r.Label, other)
		}
	}
	return ""
}
