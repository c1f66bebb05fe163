// Package ratings reads which users have which items from a table, and trains and tests a recommender with that.
package ratings

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/finite"
)

// Columns are the names or numbers of a table's columns. Without Rating, all ratings are 1. Time is optional, too.
type Columns struct{ User, Item, Rating, Time string }

// Reader reads the ratings in a table.
type Reader struct {
	*table.Table
	Columns                  Columns // by their names
	user, item, rating, time int     // their indexes; -1 for none
	decimal                  string  // as in examples.Choices
	dates                    dates.Option
	notation                 cell.DateNotation // of the times

	Rows, Skipped, zeros int // so far: the rows with a rating, those that lack a value, and those with the rating 0

	lastTime  float64 // of the previous row
	backwards int     // the rows whose time is before that
}

// First are the rows that a table of ratings reads ahead, which only have to show its columns.
var First = table.Ahead{Bytes: 4 << 20, Pause: time.Second}

// NewReader finds the columns in a table. Of the choices, only the notations count.
func NewReader(t *table.Table, want Columns, choices examples.Choices) (r *Reader, err error) {
	r = &Reader{Table: t, decimal: choices.Decimal, dates: choices.Dates}
	find := func(flag, column string) (int, string) {
		if column == "" || err != nil {
			return -1, ""
		}
		i, failed := examples.Find(t, column)
		if failed != nil {
			err = fmt.Errorf("%s: --%s: %w", t.Name, flag, t.Explain(failed))
			return -1, ""
		}
		return i, t.Names()[i]
	}
	r.user, r.Columns.User = find("user", want.User)
	r.item, r.Columns.Item = find("item", want.Item)
	r.rating, r.Columns.Rating = find("rating", want.Rating)
	r.time, r.Columns.Time = find("time", want.Time)
	if err == nil && (r.user == r.item || r.rating == r.user || r.rating == r.item) {
		err = errors.New("--user, --item and --rating must be different columns")
	}
	if err == nil && r.time >= 0 {
		err = r.findNotation()
	}
	return r, err
}

// FirstUser returns that of the first row, before Logs is called.
func (r *Reader) FirstUser() string { return Name(r.First.At(0), r.user) }

// Name returns the text in a column of a row, or "" if it is missing.
func Name(row dataset.Row, column int) string {
	if v := valueOf(row, column); v != nil {
		return examples.Text(v)
	}
	return ""
}

func valueOf(row dataset.Row, column int) *dataset.Value {
	for i := range row.Values {
		if int(row.Values[i].Column) == column {
			return &row.Values[i]
		}
	}
	return nil
}

// Logs calls a function with the ratings of up to limit rows at a time, or of fewer if a pipe pauses. A limit of 0 makes one
// log, and so does a column of times, by which that is sorted.
func (r *Reader) Logs(limit int, f func(Log) error) error {
	sorts := r.Columns.Time != ""
	inParts := limit > 0 && !sorts
	var all []Rating
	for row, err := range r.All {
		if err != nil {
			return fmt.Errorf("%s: %w", r.Table.Name, err)
		}
		if err := r.Add(row, &all); err != nil {
			return fmt.Errorf("%s: %s: %w", r.Table.Name, r.Where(row.Line), err)
		}
		if inParts && (len(all) == limit || r.Waits()) {
			if err := f(logOf(all)); err != nil {
				return err
			}
			all = nil
		}
	}

	switch {
	case r.Rows == 0:
		return fmt.Errorf("%s: %w", r.Table.Name, r.Explain(errors.New("no row has a value in each of the chosen columns")))
	case sorts:
		return f(sortedLog(all))
	}
	return f(logOf(all))
}

// Add appends the rating in a row to a list, or counts the row as skipped.
func (r *Reader) Add(row dataset.Row, to *[]Rating) error {
	user, item, v, rating := Name(row, r.user), Name(row, r.item), valueOf(row, r.rating), 1.0
	if user == "" || item == "" || v == nil && r.rating >= 0 {
		r.Skipped++
		return nil
	}
	if v != nil {
		var ok bool
		if rating, ok = r.number(v); !ok || !finite.Ok(rating) {
			return fmt.Errorf("the rating %q is not a number, or too large", display.Cut(examples.Text(v), 40))
		}
	}
	if strings.HasSuffix(item, "[0]") {
		return fmt.Errorf("the name of the item %q would be read as the start of a list", display.Cut(item, 40))
	}

	if r.Rows == 0 && r.Columns.Time == "" {
		r.guessTime(row)
	}
	at, err := r.timeOf(row)
	if err != nil {
		return err
	}
	if r.Rows > 0 && at < r.lastTime {
		r.backwards++
	}
	r.lastTime = at

	r.Rows++
	if rating == 0 {
		r.zeros++
	}
	*to = append(*to, Rating{strings.Clone(user), strings.Clone(item), rating, at})
	return nil
}

// Identified reports whether a row has a user and an item.
func (r *Reader) Identified(row dataset.Row) bool {
	return Name(row, r.user) != "" && Name(row, r.item) != ""
}

func (r *Reader) number(v *dataset.Value) (float64, bool) {
	if v.Kind == dataset.Number {
		return v.Number, true
	}

	text := cell.Narrow(v.Text)
	onlyComma := strings.Contains(text, ",") && !strings.Contains(text, ".")
	guessesComma := r.decimal == "" && onlyComma // ratings rarely reach the thousands
	if r.decimal == "comma" || guessesComma {
		return cell.Comma.Parse(text)
	}
	if x, ok := cell.Point.Parse(text); ok {
		return x, true
	}
	return cell.Grouped.Parse(text)
}

// Warnings describes the rows so far that were left out or read in an unusual way.
func (r *Reader) Warnings() []string {
	all := r.Notes()
	if r.Skipped > 0 {
		all = append(all, rowsWith(r.Skipped, "lacks", "lack")+" a user, an item or a rating, and cannot be used. --missing says which values are missing")
	}
	if r.zeros > 0 {
		all = append(all, rowsWith(r.zeros, "has", "have")+" the rating 0, which removes the item from the user")
	}
	return all
}

// IgnoredTime returns a column with times that are out of order, and that --time does not name, or "".
func (r *Reader) IgnoredTime() string {
	if r.backwards == 0 || r.Columns.Time != "" {
		return ""
	}
	return r.Names()[r.time]
}

// rowsWith returns a number of rows with the verb that agrees with it.
func rowsWith(n int, singular, plural string) string {
	if n == 1 {
		return "1 row " + singular
	}
	return display.Count(n) + " rows " + plural
}
