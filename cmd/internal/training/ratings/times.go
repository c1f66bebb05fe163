package ratings

import (
	"cmp"
	"fmt"
	"math"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// findNotation sets the notation of the column of --time.
func (r *Reader) findNotation() error {
	r.notation = r.dates.For(r.Columns.Time, r.time)
	if r.Endless {
		return nil
	}
	if err := r.dates.Check(r.Names()); err != nil || r.notation != cell.ISOOnly {
		return err
	}

	evidence := dates.Examine(r.Table, r.time)
	if evidence.NeedsOrder() && evidence.Notation() == cell.ISOOnly {
		// The first rows of a busy log are all from one day.
		if err := r.ReadAhead(); err != nil {
			return fmt.Errorf("%s: %w", r.Table.Name, err)
		}
		evidence = dates.Examine(r.Table, r.time)
	}
	r.notation = evidence.Notation()
	return nil
}

// guessTime chooses the only column in which a row has a date or a timestamp, if there is one.
func (r *Reader) guessTime(row dataset.Row) {
	var plain, noted []int // the columns that need no notation take precedence
	for i := range row.Values {
		v := &row.Values[i]
		column := int(v.Column)
		if column == r.user || column == r.item || column == r.rating {
			continue
		}

		_, isTime := cell.ParseTime([]byte(v.Text))
		if x, ok := r.number(v); ok {
			isTime = cell.LikeUnixTime(x) && cell.NamesTime(r.Names()[column])
		}
		if isTime {
			plain = append(plain, column)
		} else if dates.Is(v.Text) && !r.dates.None && !r.hasCodes(column) {
			noted = append(noted, column)
		}
	}

	switch {
	case len(plain) == 1:
		r.time = plain[0]
	case len(plain) == 0 && len(noted) == 1:
		r.time = noted[0]
	default:
		return
	}

	r.notation = r.dates.For(r.Names()[r.time], r.time)
	if r.notation == cell.ISOOnly && !r.Endless && !r.dates.None {
		evidence := dates.Examine(r.Table, r.time)
		r.notation = evidence.Notation()
	}
}

// hasCodes reports whether a column's values only resemble dates, and the user has stated no notation for it.
func (r *Reader) hasCodes(column int) bool {
	name := r.Names()[column]
	if r.Endless || r.dates.For(name, column) != cell.ISOOnly {
		return false
	}

	evidence := dates.Examine(r.Table, column)
	return evidence.LikeCodes(name)
}

// timeOf returns the time of a row in Unix seconds, or the number that stands for it. Without --time, it may be NaN.
func (r *Reader) timeOf(row dataset.Row) (float64, error) {
	if v := valueOf(row, r.time); v != nil {
		if t, ok := dates.Time(v, r.notation); ok {
			return cell.Seconds(t), nil
		}
		if x, ok := r.number(v); ok && !math.IsNaN(x) {
			return x, nil
		}
	}
	if r.Columns.Time == "" {
		return math.NaN(), nil
	}

	switch text := Name(row, r.time); {
	case !dates.Is(text):
		return 0, fmt.Errorf("--time: %.40q in the column %q is neither a number nor a time such as 2024-05-31 12:00:00", text, r.Columns.Time)
	case r.notation == cell.ISOOnly:
		return 0, fmt.Errorf("--time: the column %q does not show what %.40q means. %s", r.Columns.Time, text, dates.Advice)
	default:
		return 0, fmt.Errorf("--time: %.40q in the column %q is no time in the notation %s", text, r.Columns.Time, r.notation)
	}
}

// haveEventTimes reports whether the times are those of the ratings, rather than an attribute of items or users,
// such as a release date. Adjacent rows of a user with a single time count as a basket, and so as an event.
func haveEventTimes(all []Rating) bool {
	user := func(r Rating) string { return r.User }
	item := func(r Rating) string { return r.Item }
	ofUsers := determinesTime(all, user) && !grouped(all, user)
	return !ofUsers && !determinesTime(all, item)
}

// determinesTime reports whether keys repeat, and all ratings with the same key have the same time.
func determinesTime(all []Rating, key func(Rating) string) bool {
	times := map[string]float64{}
	for _, r := range all {
		if earlier, seen := times[key(r)]; seen && cmp.Compare(earlier, r.Time) != 0 {
			return false
		}
		times[key(r)] = r.Time
	}
	return len(times) < len(all)
}
