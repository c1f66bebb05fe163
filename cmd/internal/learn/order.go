package learn

import (
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// order is the order of a table's rows, and what is done about it.
type order struct {
	Shuffled  bool   `json:"shuffled"`
	OrderedBy string `json:"ordered_by,omitempty"` // the column of times whose order the shuffled rows had

	sorted bool // by the label
}

// arrange takes the rows of --test, and shuffles the others. A test has the last rows of the file,
// unless these would have only some of the labels.
func (r *run) arrange() (o order, err error) {
	t := r.train.table
	may := supervised(r.schema.typ) && t.whole && !r.keepOrder
	if o.sorted = supervised(r.schema.typ) && r.train.sorted(); o.sorted && may {
		o.Shuffled = true
		t.ahead.shuffle()
	}
	if r.test != "" && t.stopped == nil {
		if err := r.openTests(); err != nil {
			return o, err
		}
	}
	// Whether all rows of a pipe arrive in time for a server is chance.
	if followed := t.stopped != nil || t.Pipe() && r.addr != ""; may && r.shuffles && !followed && !o.Shuffled {
		o.Shuffled, o.OrderedBy = true, r.train.timeOrder()
		t.ahead.shuffle()
	}
	return o, nil
}

// explain says in which order the rows are learned, unless that is as in the file.
func (o order) explain(w io.Writer, r *run, label string) {
	switch {
	case o.sorted && o.Shuffled:
		fmt.Fprintf(w, "The rows are sorted by %s, so they are learned in random order.\n", cut(label, 40))
	case o.sorted && r.keepOrder:
		fmt.Fprintf(w, "The rows are sorted by %s. Models learn better from mixed rows, without --keep_order.\n", cut(label, 40))
	case o.sorted && !r.train.paused:
		fmt.Fprintf(w, "The rows are sorted by %s, and there are too many to shuffle them. Models learn better from mixed rows.\n", cut(label, 40))
	case o.OrderedBy != "":
		fmt.Fprintf(w, "The rows are in the order of %s, but are learned in random order, so only --test gives a fair figure. --keep_order keeps theirs.\n", cut(o.OrderedBy, 40))
	case o.Shuffled:
		fmt.Fprintln(w, "The rows are learned in random order. --keep_order keeps theirs.")
	}
}

// timeOrder returns the name of a column of times in whose order the rows in memory are, or "".
func (c *converter) timeOrder() string {
	const enough = 1000
	times := map[int32][]float64{}
	for _, row := range c.ahead.sample(enough) {
		for _, v := range row.Values {
			if t, ok := cell.ParseTime([]byte(v.Text)); ok && c.stats[v.Column].isTime() {
				times[v.Column] = append(times[v.Column], cell.Seconds(t))
			}
		}
	}
	for i, column := range c.schema.columns {
		if ordered(times[int32(i)]) {
			return column.Name
		}
	}
	return ""
}

// sorted reports whether the rows in memory are sorted by their label.
func (c *converter) sorted() bool {
	var labels []string
	var values []float64
	changes, rising, falling := 0, 0, 0
	for _, v := range c.ahead.column(c.label) {
		switch label, value, ok := c.answer(v); {
		case !ok:
		case c.typ == "classifier":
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
		if 10*changes > len(c.ahead) || 100*min(rising, falling) > len(c.ahead) { // the other rows cannot make up for it
			return false
		}
	}
	return sorted(labels) || ordered(values)
}

// sorted reports whether the labels of successive rows are so rarely different that
// the rows must be sorted by them: in less than a tenth of the cases that there
// would be in random order.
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
