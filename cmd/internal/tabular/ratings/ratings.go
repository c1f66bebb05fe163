// Package ratings reads which users have which items from a table, and trains and tests a recommender with that.
package ratings

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// Set has ratings by user and item.
type Set map[string]map[string]float64

func (s Set) add(user, item string, rating float64) {
	if s[user] == nil {
		s[strings.Clone(user)] = map[string]float64{}
	}
	s[user][strings.Clone(item)] = rating
}

// users returns the users in the order of their names.
func (s Set) users() []string { return slices.Sorted(maps.Keys(s)) }

// Columns are the names or numbers of a table's columns. Without Rating, all ratings are 1.
type Columns struct{ User, Item, Rating string }

// Reader reads the ratings in a table.
type Reader struct {
	*table.Table
	Columns            Columns // by their names
	user, item, rating int     // their indexes; -1 for none
	decimal            string  // as in examples.Choices

	Rows, Skipped, zeros int // so far: the rows with a rating, those that lack a value, and those with the rating 0
}

// First are the rows that a table of ratings reads ahead, which only have to show its columns.
var First = table.Ahead{Bytes: 4 << 20, Pause: time.Second}

// NewReader finds the columns in a table.
func NewReader(t *table.Table, want Columns, decimal string) (r *Reader, err error) {
	r = &Reader{Table: t, decimal: decimal}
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
	if err == nil && (r.user == r.item || r.rating == r.user || r.rating == r.item) {
		err = errors.New("--user, --item and --rating must be different columns")
	}
	return r, err
}

// FirstUser returns that of the first row, before Sets is called.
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

// Sets calls a function with the ratings of up to limit rows at a time, or of fewer if a pipe pauses. Of
// several rows for a user and an item, the last one counts. A limit of 0 makes one set.
func (r *Reader) Sets(limit int, f func(Set) error) error {
	s, n := Set{}, 0
	for row, err := range r.All {
		if err != nil {
			return fmt.Errorf("%s: %w", r.Table.Name, err)
		}
		if err := r.Add(row, s); err != nil {
			return fmt.Errorf("%s: %s: %w", r.Table.Name, r.Where(row.Line), err)
		}
		if n++; limit > 0 && (n == limit || r.Waits()) {
			if err := f(s); err != nil {
				return err
			}
			s, n = Set{}, 0
		}
	}
	if r.Rows == 0 {
		return fmt.Errorf("%s: %w", r.Table.Name, r.Explain(errors.New("no row has a value in each of the chosen columns")))
	}
	return f(s)
}

// Add adds the rating in a row to a set, or counts the row as skipped.
func (r *Reader) Add(row dataset.Row, to Set) error {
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
	if r.Rows++; rating == 0 {
		r.zeros++
	}
	to.add(user, item, rating)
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
	if r.decimal == "comma" || r.decimal == "" && strings.Contains(v.Text, ",") && !strings.Contains(v.Text, ".") {
		return cell.Comma.Parse(v.Text)
	}
	if x, ok := cell.Point.Parse(v.Text); ok {
		return x, true
	}
	return cell.Grouped.Parse(v.Text)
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

// rowsWith returns a number of rows with the verb that agrees with it.
func rowsWith(n int, singular, plural string) string {
	if n == 1 {
		return "1 row " + singular
	}
	return display.Count(n) + " rows " + plural
}

// Learner is a recommender that takes ratings.
type Learner interface {
	UpdateRow(ctx context.Context, user string, ratings client.Datum) error
}

// Teach adds the ratings to a recommender's users. It calls step after each user.
func (s Set) Teach(ctx context.Context, to Learner, step func()) error {
	const atOnce = 1 << 16 // items, which is less than a datum may have
	for _, user := range s.users() {
		for items := range slices.Chunk(slices.Collect(maps.Keys(s[user])), atOnce) {
			d := client.Datum{}
			for _, item := range items {
				d[item] = s[user][item]
			}
			if err := to.UpdateRow(ctx, user, d); err != nil {
				return fmt.Errorf("the user %q: %w", display.Cut(user, 40), err)
			}
		}
		step()
	}
	return nil
}
