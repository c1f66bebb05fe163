package examples

import (
	"cmp"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Order is the order of a table's rows, and what is done about it.
type Order struct {
	Shuffled  bool   `json:"shuffled"`
	OrderedBy string `json:"ordered_by,omitempty"` // the column of times whose order the shuffled rows had

	Sorted bool `json:"-"` // whether the rows are sorted by the label
	Kept   bool `json:"-"` // whether the user has asked to keep the order

	ForHistory bool `json:"-"` // whether it is kept for the history of ids
}

// Arrange calls takeTests, which may hold out rows. Unless keep is set, it then shuffles the other rows if they are
// sorted by their label, or if always is set. A test has the last rows of the file, unless these would lack some labels.
func (c *Converter) Arrange(keep, always bool, takeTests func() error) (Order, error) {
	may := Supervised(c.Type) && c.Whole && !keep
	o := Order{Kept: keep, Sorted: Supervised(c.Type) && c.sorted()}
	if o.Sorted && !keep && !c.Whole && !c.Paused {
		return o, fmt.Errorf("%s: the rows are sorted by %.40q, and there are too many to shuffle them, so the model would favor the last ones. "+
			"Shuffle the file, or add --keep-order", c.Name, c.Columns[c.Label].Name)
	}
	if o.Shuffled = o.Sorted && may; o.Shuffled {
		c.First.Shuffle()
	}
	if c.Stopped != nil {
		return o, nil
	}
	if err := takeTests(); err != nil {
		return o, err
	}
	if may && always && !o.Shuffled {
		o.Shuffled, o.OrderedBy = true, c.timeOrder()
		c.First.Shuffle()
	}
	return o, nil
}

// timeOrder returns the name of a column of times by which the rows in memory are sorted, or "".
func (c *Converter) timeOrder() string {
	times := c.sampledTimes()
	for i, column := range c.Columns {
		if ordered(times[int32(i)]) {
			return column.Name
		}
	}
	return ""
}

// sampledTimes returns the times in a sample of the rows in memory, in their order, by the indexes of the columns.
func (c *Converter) sampledTimes() map[int32][]float64 {
	const enough = 1000
	times := map[int32][]float64{}
	for _, row := range c.First.Sample(enough) {
		for _, v := range row.Values {
			column, own := &c.Columns[v.Column], &c.stats[v.Column]
			if column.Use != AsTime && !own.isTime() && !own.hasDates() {
				continue
			}

			if t, ok := dates.Time(&v, cmp.Or(column.spelling.Dates, own.dates.notation)); ok {
				times[v.Column] = append(times[v.Column], cell.Seconds(t))
			} else if own.isUnixTime() {
				x, _ := cell.Point.Parse(Text(&v)) // the order is the same in all units
				times[v.Column] = append(times[v.Column], x)
			}
		}
	}
	return times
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
