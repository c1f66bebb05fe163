package examples

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// problems counts the values that do not fit their columns.
type problems []problem

type problem struct {
	column      *Column
	count, line int
	example     string // the value in that line
	kept        bool   // whether the model gets the values all the same
}

func (p *problems) add(c *Column, line int, value string, kept bool) {
	i := slices.IndexFunc(*p, func(x problem) bool { return x.column == c })
	if i < 0 && len(*p) < display.MaxWarnings {
		i, *p = len(*p), append(*p, problem{column: c, line: line, example: display.Cut(value, 40), kept: kept})
	}
	if i >= 0 {
		(*p)[i].count++
	}
}

// Warnings returns what was unusual about the rows since the last Reset.
func (c *Converter) Warnings() (all []string) {
	if !c.HeldOut { // otherwise the notes belong to the other table
		all = slices.Concat(c.Notes(), c.doubts)
	}
	for _, x := range c.bad {
		kind, result := "number", "counts as missing"
		if x.column.Use == AsTime {
			kind = "time"
		}
		if x.kept {
			result = "counts as text"
		}
		all = append(all, fmt.Sprintf("%s: %q in the column %q is no %s, and %s%s",
			c.Where(x.line), x.example, display.Cut(x.column.Name, 40), kind, result, display.Likewise(x.count-1)))
	}
	return all
}

// unixTimes returns warnings about the columns that a model with kinds learns as numbers, although they look like times.
func (s *schema) unixTimes(kinds bool) (all []string) {
	for i, c := range s.Columns {
		if kinds && c.Use == AsNumber && c.guessed && s.stats[i].isUnixTime() && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf(`the column %q looks like times since 1970, but the model takes it for numbers, and learns no hours or weekdays from it. `+
				`Declare it in the configuration, as in "columns": {%s: "time"}, or confirm it with --number`, display.Cut(c.Name, 40), display.JSON(display.Cut(c.Name, 200))))
		}
	}
	return all
}

// storedAsStrings returns warnings about the columns that are read as numbers, although the file has strings.
func (s *schema) storedAsStrings() (all []string) {
	for i, c := range s.Columns {
		numbers := c.Use == AsNumber && !c.forced || i == s.Label && s.Type == "regression" && s.Reason != ""
		if numbers && (s.stats[i].isStrings() || s.stats[i].categorical) && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the column %q is stored as strings or categories, but read as numbers. If these are codes, add --text %s",
				display.Cut(c.Name, 40), shell.Quote(display.Cut(c.Name, longestName))))
		}
	}
	return all
}

// Mismatches returns warnings about the columns that only the schema has, or only the table.
func (c *Converter) Mismatches() []string { return columnWarnings(c.mismatches()) }

// mismatches returns the names of the columns that only the schema has, and of those that only the table has.
func (c *Converter) mismatches() (lacking, extra []string) {
	if c.Format().Sparse() {
		return nil, nil
	}
	present := map[int]bool{}
	for id, name := range c.Names() {
		present[c.index(int32(id))] = true
		if c.index(int32(id)) == unknown && cell.Base(name) == len(name) {
			extra = append(extra, name)
		}
	}
	for i, column := range c.Columns {
		if !present[i] && column.Use != leftOut && i != c.Label && i != c.weight && cell.Base(column.Name) == len(column.Name) {
			lacking = append(lacking, column.Name)
		}
	}
	return lacking, extra
}

// columnWarnings describes the learned columns that a file lacks, and its extra ones.
func columnWarnings(lacking, extra []string) (all []string) {
	if len(lacking) > 0 {
		all = append(all, "the file lacks columns that the model has learned: "+display.Some(lacking))
	}
	if len(extra) > 0 {
		all = append(all, "these columns never occurred in training, and have no effect: "+display.Some(extra))
	}
	return all
}

// fold returns a text without differences of case and Unicode form.
func fold(text string) string { return strings.ToLower(norm.NFKC.String(text)) }
