// Package ratings reads which users have which items from a table, and trains and tests a recommender with that.
package ratings

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// Columns are the names or numbers of a table's columns. Without Rating, all ratings are 1. Time is optional, too.
type Columns struct {
	User, Item, Rating, Time string
	Zero                     string // what the rating 0 means: Dislike, Unrated, or "" if the user has not said so
}

// Reader reads the ratings in a table.
type Reader struct {
	*table.Table
	Columns                  Columns // the names of the columns
	user, item, rating, time int     // the indexes of the columns; -1 for none
	decimal                  string  // the decimal separator: "point", "comma" or empty
	dates                    dates.Option
	notation                 cell.DateNotation // the notation of the times

	Rows, Skipped, zeros int // so far: the rows with a rating, those that lack a value, and those with the rating 0

	lowest, highest float64 // the range of a topic's ratings other than 0; both are 0 before the first

	lastTime  float64 // the time of the previous row
	backwards int     // how many rows have an earlier time than the row before
	inParts   bool    // whether there has been more than one log
}

// First limits the rows that are read ahead from a table of ratings. They only have to show its columns.
var First = table.Ahead{Bytes: 4 << 20, Pause: time.Second}

// NewReader finds the columns in a table. Of the choices, only the notations count.
func NewReader(t *table.Table, want Columns, choices examples.Choices) (r *Reader, err error) {
	r = &Reader{Table: t, Columns: want, decimal: choices.Decimal, dates: choices.Dates}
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

// FirstUser returns the user in the first row. It must be called before Logs.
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

// bytesPerRating includes short names, and a part of the copy that a growing log needs.
const bytesPerRating = 80

// Logs calls a function with the ratings of up to limit rows at a time, or of fewer if a pipe pauses. All ratings are
// in one log if limit is 0, or if they have to be sorted: with --time, or if the file is not in the order of its times.
func (r *Reader) Logs(limit int, f func(Log) error) error {
	most := rowdata.Room() / bytesPerRating
	limit = min(limit, most)

	var all []Rating
	for row, err := range r.All {
		if err != nil {
			return fmt.Errorf("%s: %w", r.Table.Name, err)
		}
		if err := r.Add(row, &all); err != nil {
			return fmt.Errorf("%s: %s: %w", r.Table.Name, r.Where(row.Line), err)
		}
		if len(all) > most {
			return fmt.Errorf("%s: sorting or testing needs all ratings in memory, but this container or computer has room for %s. "+
				"Give it more memory, or sort the file by time, and omit --time and --test", r.Table.Name, display.Count(most))
		}

		needsAll := limit == 0 || r.Columns.Time != "" || r.backwards > 0 && !r.Pipe()
		if !needsAll && (len(all) == limit || r.Waits()) {
			if err := f(r.logOf(all)); err != nil {
				return err
			}
			all, r.inParts = nil, true
		}
	}

	if r.Rows == 0 {
		return fmt.Errorf("%s: %w", r.Table.Name, r.Explain(errors.New("no row has a value in each of the chosen columns")))
	}
	return f(r.logOf(all))
}

// logOf returns the next log, which is sorted if the ratings have the times of their events.
func (r *Reader) logOf(all []Rating) Log {
	if r.Columns.Time != "" || r.backwards > 0 && haveEventTimes(all) {
		return sortedLog(all)
	}
	return logOf(all)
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

	if err := r.checkZero(rating); err != nil {
		return err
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
	switch {
	case rating == 0 && r.Columns.Zero == Dislike:
		rating = -1
	case rating == 0 && r.Columns.Zero == "":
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
		all = append(all, rowsWith(r.zeros, "has", "have")+" the rating 0, which removes the item from the user. If it is a dislike, add --zero dislike")
	}
	if r.backwards > 0 && r.inParts {
		all = append(all, fmt.Sprintf("the rows were learned as they came, not in the order of %.40q. --time waits for all of them", r.Names()[r.time]))
	}
	return all
}

// rowsWith formats a count of rows, followed by the verb form that agrees with it.
func rowsWith(n int, singular, plural string) string {
	if n == 1 {
		return "1 row " + singular
	}
	return display.Count(n) + " rows " + plural
}
