package examples

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
)

// Arrangement is what the user and the model ask of the order of a table's rows.
type Arrangement struct {
	Keep    bool    // whether the rows stay in the order of the file
	History bool    // whether the model needs them in the order of their events
	Shuffle bool    // whether it learns better in random order; rows that are sorted by their label are shuffled anyway
	Share   float64 // the share of the rows that the user wants tested, or 0
	Forward bool    // whether the latest rows get the default test instead, if the rows have times
}

// Order is the order of a table's rows, and what is done about it.
type Order struct {
	Shuffled  bool   `json:"shuffled"`
	OrderedBy string `json:"ordered_by,omitempty"` // the column with the times of the events

	Sorted bool `json:"-"` // whether the rows are sorted by the label
	Kept   bool `json:"-"` // whether the user has asked to keep the order

	ForHistory bool `json:"-"` // whether it is that of the events, for the history of ids

	Before int           `json:"-"` // how many rows are learned before some are tested
	Clock  forward.Clock `json:"-"` // reads the column OrderedBy
	Reach  float64       `json:"-"` // see forward.Plan
}

// Arrange puts the rows in the order in which they are learned. It also returns those that are tested first, or nil: the
// latest ones if they have times, and otherwise the last ones of the file, unless these would lack some labels.
func (c *Converter) Arrange(a Arrangement) (o Order, tests *Converter, err error) {
	o = Order{Kept: a.Keep, ForHistory: a.History}
	if !Supervised(c.Type) {
		return o, nil, nil
	}
	if !c.Whole {
		return o, nil, c.checkStreamedOrder(a)
	}
	if c.Stopped != nil {
		a.Share, a.Forward = 0, false
	}

	plan, dated := c.planByTime(a, &o)
	if !dated {
		if plan, err = c.planByPlace(a, &o); err != nil {
			return o, nil, err
		}
	}
	if len(plan.Tested) > 0 {
		tests = &Converter{schema: c.schema, Table: c.HoldOut(forward.Pick(c.First, plan.Tested)), learns: true}
	}
	c.First = forward.Pick(c.First, plan.Learned)
	o.Before, o.Reach = plan.Before, plan.Reach
	return o, tests, nil
}

// planByTime plans a test with the latest rows, if they have the times of events.
func (c *Converter) planByTime(a Arrangement, o *Order) (plan forward.Plan, dated bool) {
	isTested := a.Forward || a.Share > 0
	if !isTested && !a.History && !a.Shuffle {
		return plan, false
	}
	events, dated := c.events()
	if !dated || a.Keep && !events.Rises() {
		return plan, false
	}

	o.OrderedBy, o.Clock = events.Key, events.Clock
	o.Shuffled = a.Shuffle && !a.Keep && !a.History
	options := forward.Options{Share: a.Share}
	if a.Forward {
		options = forward.DefaultTest(len(events.rows), c.Type)
	}
	options.Shuffle, options.Keep = o.Shuffled, a.Keep
	options.Labels = events.labels
	if len(c.First) <= sampleFrom { // hashing would take long for a larger table, whose model depends little on the order
		options.Print = func(i int) uint64 {
			x := c.Convert(c.First.At(events.rows[i]))
			return x.print(events.Key)
		}
	}
	return events.complete(forward.LatestRows(events.Times, options), len(c.First)), true
}

// planByPlace plans a test with the last rows of the file.
func (c *Converter) planByPlace(a Arrangement, o *Order) (forward.Plan, error) {
	o.Sorted = c.sorted()
	if o.Sorted && a.History && !a.Keep {
		return forward.Plan{}, fmt.Errorf("%s: a history needs the rows from the oldest to the newest, but they are sorted by the label, "+
			"and no column has their times. Sort the file, or add --keep_order if its order is right", c.Name)
	}

	mayShuffle := !a.Keep && !a.History
	o.Shuffled = mayShuffle && (o.Sorted || a.Shuffle)
	if o.Shuffled && o.Sorted {
		c.First.Shuffle()
	}
	return forward.LastRows(len(c.First), forward.Options{Share: a.Share, Shuffle: o.Shuffled && !o.Sorted}), nil
}

// checkStreamedOrder returns an error if the first rows of a table that does not fit in memory need another order.
func (c *Converter) checkStreamedOrder(a Arrangement) error {
	if a.Keep {
		return nil
	}
	if a.History {
		if events, dated := c.events(); dated && events.Rises() {
			return nil
		} else if dated {
			return fmt.Errorf("%s: a history needs the rows in the order of %.40q, and there are too many to sort them. "+
				"Sort the file, or add --keep-order if its order is right", c.Name, events.Key)
		}
	}
	if !c.Paused && c.sorted() {
		return fmt.Errorf("%s: the rows are sorted by %.40q, and there are too many to shuffle them, so the model would favor the last ones. "+
			"Shuffle the file, or add --keep-order", c.Name, c.Columns[c.Label].Name)
	}
	return nil
}

// sorted reports whether the rows in memory are sorted by their label.
func (c *Converter) sorted() bool {
	var labels []string
	var values []float64
	changes, rising, falling := 0, 0, 0
	for _, v := range c.First.Column(c.Label) {
		switch label, value, ok := c.answer(v); {
		case !ok:
		case c.Type == "classifier":
			if labels = append(labels, label); label != labels[max(len(labels)-2, 0)] {
				changes++
			}
		default:
			values = append(values, value)
			if before := values[max(len(values)-2, 0)]; value > before {
				rising++
			} else if value < before {
				falling++
			}
		}
		if 10*changes > len(c.First) || 100*min(rising, falling) > len(c.First) { // the remaining rows cannot change the result
			return false
		}
	}
	return sorted(labels) || ordered(values)
}

// sorted reports whether the rows must be sorted by their labels: successive labels differ less than a tenth as
// often as they would in random order.
func sorted(labels []string) bool {
	counts, changes := make(map[string]float64), 0.0
	for i, label := range labels {
		counts[label]++
		if i > 0 && label != labels[i-1] {
			changes++
		}
	}
	n, same := float64(len(labels)), 0.0
	for _, count := range counts {
		same += (count / n) * (count / n)
	}
	return len(labels) >= many && len(counts) > 1 && changes < 0.1*(n-1)*(1-same)
}

// ordered reports whether nearly all numbers are in rising order, or in falling
// order.
func ordered(values []float64) bool {
	rising, falling := 0, 0
	for i := 1; i < len(values); i++ {
		if values[i] > values[i-1] {
			rising++
		} else if values[i] < values[i-1] {
			falling++
		}
	}
	return len(values) >= many && max(rising, falling) > 0 && min(rising, falling) <= (rising+falling)/100
}
