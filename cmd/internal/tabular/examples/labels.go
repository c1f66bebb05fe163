package examples

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// knownLabels are the labels that a model has learned, which a file may spell in another way.
type knownLabels struct {
	all     map[string]bool
	byValue map[string]string // by the result of valueOf; "" if several labels have that value
}

func newKnownLabels(labels []string) knownLabels {
	k := knownLabels{map[string]bool{}, map[string]string{}}
	for _, label := range labels {
		if k.all[label] {
			continue
		}
		value := valueOf(label)
		if _, taken := k.byValue[value]; taken {
			k.byValue[value] = ""
		} else {
			k.byValue[value] = label
		}
		k.all[label] = true
	}
	return k
}

// valueOf returns the same text for all spellings of a number or a boolean.
func valueOf(label string) string {
	if x, ok := cell.Bool([]byte(label)); ok {
		return display.Number(x)
	}
	return canonical(cell.Point, label)
}

// canonical returns the label that a text stands for: 1.0 and +1 are the label 1. Long ids keep their digits.
func canonical(n cell.Notation, text string) string {
	if x, ok := parse(n, text); ok && math.Abs(x) < cell.MaxExact {
		return display.Number(x)
	}
	return text
}

// labelOf returns the label that a value of the label's column stands for.
func (c *Converter) labelOf(v *dataset.Value) string {
	column, label := &c.Columns[c.Label], Text(v)
	if c.known.all[label] {
		return label
	}
	if v.Kind == dataset.Number && v.Text != "" && c.known.all[display.Number(v.Number)] { // a long id that was learned rounded
		return display.Number(v.Number)
	}
	if v.Kind != dataset.Number && !column.forced {
		if c.stats[c.Label].isNumber() {
			label = cell.Narrow(label)
		}
		label = canonical(column.spelling.Notation, label)
	}
	if len(c.known.all) > 0 && !c.known.all[label] && !column.forced {
		if same := c.known.byValue[valueOf(label)]; same != "" {
			return same
		}
	}
	return label
}

// sharedLabel is labelOf with one string for all rows that have the same spelling. That stays in the
// processor's cache, and does not keep the row in memory.
func (c *Converter) sharedLabel(v *dataset.Value) string {
	if v.Kind == dataset.Number {
		return c.labelOf(v)
	}
	label, ok := c.labels[v.Text]
	if !ok {
		if c.labels == nil || len(c.labels) == maxSeen {
			c.labels = map[string]string{}
		}
		label = strings.Clone(c.labelOf(v))
		c.labels[strings.Clone(v.Text)] = label
	}
	return label
}

// mergedLabels returns warnings about the values in the first rows that may be different labels, such
// as the versions 1.1 and 1.10, but are learned as the same number.
func (s *schema) mergedLabels() (all []string) {
	if s.Type != "classifier" || s.Columns[s.Label].forced {
		return nil
	}
	column, groups := &s.Columns[s.Label], map[string][]string{}
	for _, text := range slices.Sorted(maps.Keys(s.stats[s.Label].seen)) {
		label := canonical(column.spelling.Notation, text)
		groups[label] = append(groups[label], text)
	}
	for _, label := range slices.Sorted(maps.Keys(groups)) {
		texts := groups[label]
		code := texts[0] != label && strings.ContainsAny(texts[0], "eE") // such as 2E3
		if (len(texts) > 1 || code) && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the label %s stands for %s. --text %s keeps labels as they are written", label, display.Some(texts), shell.Quote(column.Name)))
		}
	}
	return all
}

// LabelWarnings returns those about the spelling of the labels, given how many rows have each.
func (s *schema) LabelWarnings(rows map[string]int) []string {
	return append(spellings(rows), s.mergedLabels()...)
}

// checkList fails if the label of a row in a sparse format is a list such as 1,2, or has costs as in 1:0.5, unless
// labels are taken as they are written.
func (c *Converter) checkList(line int, label string) error {
	if !c.Format().Sparse() || !strings.ContainsAny(label, ",:") || c.Columns[c.Label].forced || c.known.all[label] {
		return nil
	}
	return fmt.Errorf("%s: the label %q is a list or has costs, but a row can have only one label. --text label takes it as it is written",
		c.Where(line), display.Cut(label, 40))
}

// checkLists returns the first such error of the rows in memory, before any is learned.
func (c *Converter) checkLists() error {
	if !c.Format().Sparse() || c.Label == noLabel {
		return nil
	}
	for line, v := range c.First.Column(c.Label) {
		if err := c.checkList(line, v.Text); err != nil {
			return err
		}
	}
	return nil
}
