package learn

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// maxWarnings limits the warnings of one kind, and the names in a warning.
const maxWarnings = 10

func showWarning(w io.Writer, file, text string) {
	fmt.Fprintf(w, "warning: %s: %s\n", cut(file, 200), activity.Visible(text, 2000))
}

// problems counts the values that do not fit their columns.
type problems []problem

type problem struct {
	column      *column
	count, line int
	example     string // in that line
	kept        bool   // whether the model gets the values all the same
}

// add counts a value. It does nothing if p is nil.
func (p *problems) add(c *column, line int, value string, kept bool) {
	if p == nil {
		return
	}
	i := slices.IndexFunc(*p, func(x problem) bool { return x.column == c })
	if i < 0 && len(*p) < maxWarnings {
		i, *p = len(*p), append(*p, problem{column: c, line: line, example: cut(value, 40), kept: kept})
	}
	if i >= 0 {
		(*p)[i].count++
	}
}

func (p problems) warnings() (all []string) {
	for _, x := range p {
		kind, result := "number", "counts as missing"
		if x.column.Use == asTime {
			kind = "time"
		}
		if x.kept {
			result = "counts as text"
		}
		all = append(all, fmt.Sprintf("line %d: %q in the column %q is no %s, and %s%s",
			x.line, x.example, cut(x.column.Name, 40), kind, result, likewise(x.count-1)))
	}
	return all
}

func likewise(more int) string {
	if more == 0 {
		return ""
	}
	return fmt.Sprintf("; also %s more", count(more))
}

// otherDate matches the beginning of a date that is not written as in ISO 8601.
var otherDate = regexp.MustCompile(`^(\d\d?[-./]\d\d?[-./]\d\d(\d\d)?|\d{4}[./]\d\d?[./]\d\d?|(\d\d?[-. ]+\pL{3,9}|\pL{3,9}\.? \d\d?)[-., ]+\d{4})($|[ ,T])`)

// guesses returns warnings about the decimal marks that had to be guessed, and about dates that are taken for texts.
func (s *schema) guesses() []string {
	all := s.guessedMarks()
	for i, stats := range s.stats {
		if c := &s.columns[i]; !c.forced && i != s.label && otherDate.MatchString(stats.example) && len(all) < maxWarnings {
			all = append(all, fmt.Sprintf("dates such as %q in the column %q are taken for texts. Write them as 2024-05-31 for the model to learn from their times, or confirm it with --text",
				cut(stats.example, 40), cut(c.Name, 40)))
		}
	}
	return all
}

// storedAsStrings returns warnings about the columns that are read as numbers, although the file has strings.
func (s *schema) storedAsStrings() (all []string) {
	for i, c := range s.columns {
		numbers := c.Use == asNumber && !c.forced || i == s.label && s.typ == "regression" && s.why != ""
		if numbers && (s.stats[i].isStrings() || s.stats[i].categorical) && len(all) < maxWarnings {
			all = append(all, fmt.Sprintf("the column %q is stored as strings or categories, but read as numbers. If these are codes, add --text %s",
				cut(c.Name, 40), quote(cut(c.Name, 200))))
		}
	}
	return all
}

// guessedMarks returns warnings about the decimal marks that had to be guessed.
func (s *schema) guessedMarks() (all []string) {
	for i, stats := range s.stats {
		if column := &s.columns[i]; stats.ambiguous != "" && stats.isNumber() && column.Use != leftOut && column.Use != asText && len(all) < maxWarnings {
			x, _ := column.spelling.Number([]byte(stats.ambiguous))
			all = append(all, fmt.Sprintf("%s in the column %q is read as %s. --decimal point or --decimal comma decides", stats.ambiguous, cut(column.Name, 40), format(x)))
		}
	}
	return all
}

// mismatches returns warnings about the columns that only the schema has, or only the table.
func (c *converter) mismatches() []string {
	if c.Format().Sparse() {
		return nil
	}
	present, extra := map[int]bool{}, []string(nil)
	for id, name := range c.Names() {
		if present[c.index(int32(id))] = true; c.index(int32(id)) == unknown && cell.Base(name) == len(name) {
			extra = append(extra, name)
		}
	}
	var lacking []string
	for i, column := range c.schema.columns {
		if !present[i] && column.Use != leftOut && i != c.label && i != c.weight && cell.Base(column.Name) == len(column.Name) {
			lacking = append(lacking, column.Name)
		}
	}
	return columnWarnings(lacking, extra)
}

// columnWarnings describes the learned columns that a file lacks, and its extra ones.
func columnWarnings(lacking, extra []string) (all []string) {
	if len(lacking) > 0 {
		all = append(all, "the file lacks columns that the model has learned: "+some(lacking))
	}
	if len(extra) > 0 {
		all = append(all, "these columns never occurred in training, and have no effect: "+some(extra))
	}
	return all
}

// unlearned returns a warning about the labels of some rows that are not among those of a model.
func unlearned(rows map[string]int, known []string) []string {
	rest := maps.Clone(rows)
	for _, label := range known {
		delete(rest, label)
	}
	n := 0
	for _, count := range rest {
		n += count
	}
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s rows have labels that never occurred in training, so no answer can be right: %s. The model has %s",
		count(n), some(slices.Sorted(maps.Keys(rest))), some(slices.Sorted(slices.Values(known))))}
}

// spellings returns a warning for each group of labels that differ only in case, Unicode form or a final point.
func spellings(rows map[string]int) (all []string) {
	groups := map[string][]string{}
	for _, label := range slices.Sorted(maps.Keys(rows)) {
		key := strings.TrimSuffix(fold(label), ".")
		groups[key] = append(groups[key], label)
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		if len(groups[key]) == 1 || len(all) == maxWarnings {
			continue
		}
		var named []string
		for _, label := range groups[key][:min(len(groups[key]), maxWarnings)] {
			form := ""
			if !norm.NFC.IsNormalString(label) {
				form = ", with decomposed characters"
			}
			named = append(named, fmt.Sprintf("%q (%s×%s)", cut(label, 40), count(rows[label]), form))
		}
		all = append(all, "these labels are learned as different ones, but differ only in their spelling: "+strings.Join(named, ", "))
	}
	return all
}

// fold returns a text without differences of case and Unicode form.
func fold(text string) string { return strings.ToLower(norm.NFKC.String(text)) }

// some lists the first names.
func some(names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), maxWarnings)] {
		quoted = append(quoted, fmt.Sprintf("%q", cut(name, 40)))
	}
	if more := len(names) - maxWarnings; more > 0 {
		quoted = append(quoted, fmt.Sprintf("and %s more", count(more)))
	}
	return strings.Join(quoted, ", ")
}
