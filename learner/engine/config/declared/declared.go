// Package declared reads and writes the members of "columns" in a configuration, for engines and
// for the commands that read files.
package declared

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Column is what a configuration states about a key.
type Column struct {
	Key  string
	Kind cell.Kind
	cell.Spelling
	Target bool // the model predicts this column, which engines ignore
	// Guessed marks a kind that a program has inferred from some rows. Values that do not fit it are still learned.
	Guessed bool
	NGrams  bool // a text also has pairs of words and sequences of characters as features
	Sparse  bool // a number that a datum lacks is 0, as in LIBSVM text
	History bool // a category is an id, such as a card's, whose earlier examples give further features
}

// maxMarks is the number of marks for missing values that a column may have.
const maxMarks = 100

// Read reads the name of a kind, or an object with a kind. Errors are those of package config.
func Read(key string, v *config.Value) (Column, error) {
	c, kind, notation, noted := Column{Key: key}, v.Str, "", false
	zone, zoned := "", false
	invalid := func(format string, args ...any) (Column, error) {
		return c, config.Invalid(fmt.Sprintf(format, append([]any{key}, args...)...))
	}
	if v.Kind == config.Object {
		o := config.Read(v.Without("missing"), ".columns."+key)
		kind = o.String("kind")
		notation, noted = o.OptString("notation")
		c.Unit, _ = o.OptString("unit")
		zone, zoned = o.OptString("zone")
		c.Target, _ = o.OptBool("target")
		c.Guessed, _ = o.OptBool("guessed")
		c.NGrams, _ = o.OptBool("ngrams")
		c.Sparse, _ = o.OptBool("sparse")
		c.History, _ = o.OptBool("history")
		if err := o.Err(); err != nil {
			return c, err
		}
	}
	var ok bool
	if c.Kind, ok = cell.KindNamed(kind); !ok {
		return invalid("the kind of the column %.100q must be one of %q", cell.Declarable)
	}
	if noted && !c.setNotation(notation) {
		return invalid("the column %.100q cannot have the notation %.100q: columns of numbers have %q, %q, %q, %q or %q, "+
			"and those of times %q, %q, %q, %q or %q",
			notation, cell.Point, cell.Comma, cell.Grouped, cell.Clock, cell.Minutes,
			cell.DayFirst, cell.MonthFirst, cell.YearFirst, cell.Excel, cell.Period)
	}
	if c.Unit != "" && !c.numeric() {
		return invalid("the column %.100q cannot have a unit: only columns of numbers have one")
	}
	if zoned && c.Kind != cell.Time {
		return invalid("the column %.100q cannot have a zone: only columns of times have one")
	}
	if c.Zone, ok = cell.ZoneNamed(zone); zoned && !ok {
		return invalid(`the column %.100q has the unknown zone %.100q: use one such as "America/New_York", "UTC" or "+09:00"`, zone)
	}
	if c.NGrams && c.Kind != cell.Text {
		return invalid(`the column %.100q cannot have "ngrams": only columns of the kind "text" have them`)
	}
	if c.Sparse && c.Kind != cell.Number {
		return invalid(`the column %.100q cannot be "sparse": only columns of the kind "number" can`)
	}
	if c.History && c.Kind != cell.Category {
		return invalid(`the column %.100q cannot have a "history": only columns of the kind "category" have one`)
	}
	// The user may have added the option to a guess. Ids are categories whatever they look like, and no other guess may replace them.
	c.Guessed = c.Guessed && !c.History
	if c.Target && c.Kind != cell.Ignored {
		return invalid(`the column %.100q is the target, so its kind must be "ignored"`)
	}
	if c.Guessed && (c.Target || c.Kind == cell.Weight) {
		return invalid(`the column %.100q cannot be "guessed": it is the target or the weight`)
	}
	if list, has := v.Member("missing"); has {
		if c.Missing, ok = marks(list); !ok {
			return invalid(`"missing" of the column %.100q must be an array of up to %d strings, such as ["-999"]`, maxMarks)
		}
	}
	return c, nil
}

// setNotation sets the named notation, and reports whether the column's kind supports it.
func (c *Column) setNotation(name string) (ok bool) {
	switch {
	case c.numeric() || c.Target:
		c.Notation, ok = cell.NotationNamed(name)
	case c.Kind == cell.Time:
		c.Dates, ok = cell.DateNotationNamed(name)
	}
	return ok
}

func (c Column) numeric() bool { return c.Kind == cell.Number || c.Kind == cell.Weight }

func marks(list *config.Value) ([]string, bool) {
	all := []string{}
	for _, mark := range list.Elems {
		if mark.Kind != config.String || len(all) == maxMarks {
			return nil, false
		}
		all = append(all, mark.Str)
	}
	return all, list.Kind == config.Array
}

// All returns the columns that a configuration declares, in its order.
func All(cfg *config.Value) (all []Column, err error) {
	block, ok := cfg.Member("columns")
	for i := 0; ok && i < len(block.Members) && err == nil; i++ {
		var c Column
		c, err = Read(block.Members[i].Name, block.Members[i].Value)
		all = append(all, c)
	}
	return all, err
}

// Checked is like All for a configuration that no engine has accepted yet.
func Checked(cfg *config.Value) ([]Column, error) {
	block, ok := cfg.Member("columns")
	switch {
	case !ok || block.Kind == config.Null:
		return nil, nil
	case block.Kind != config.Object:
		return nil, config.Invalid(`"columns" must be an object with a kind for each key, such as {"age": "number"}`)
	case len(block.Members) > cell.MaxColumns:
		return nil, config.Invalid(fmt.Sprintf(`"columns" has %d keys, but the limit is %d`, len(block.Members), cell.MaxColumns))
	}
	return All(cfg)
}

// String returns the column as a member of "columns".
func (c Column) String() string {
	more := ""
	if c.Notation != cell.Point {
		more += `, "notation": ` + encode(c.Notation.String())
	}
	if c.Dates != cell.ISOOnly {
		more += `, "notation": ` + encode(c.Dates.String())
	}
	if c.Unit != "" {
		more += `, "unit": ` + encode(c.Unit)
	}
	if c.Zone != nil {
		more += `, "zone": ` + encode(c.Zone.String())
	}
	if c.Missing != nil {
		more += `, "missing": ` + encode(c.Missing)
	}
	if c.NGrams {
		more += `, "ngrams": true`
	}
	if c.History {
		more += `, "history": true`
	}
	if c.Sparse {
		more += `, "sparse": true`
	}
	if c.Target {
		more += `, "target": true`
	}
	if c.Guessed {
		more += `, "guessed": true`
	}
	if more == "" {
		return fmt.Sprintf("%s: %q", encode(c.Key), c.Kind)
	}
	return fmt.Sprintf(`%s: {"kind": %q%s}`, encode(c.Key), c.Kind, more)
}

func encode(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.Encode(v) //nolint:errcheck // encoding strings into a buffer cannot fail
	return string(bytes.TrimSpace(b.Bytes()))
}
