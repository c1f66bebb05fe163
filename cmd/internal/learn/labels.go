package learn

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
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
		return format(x)
	}
	return canonical(cell.Point, label)
}

// canonical returns the label that a text stands for: 1.0 and +1 are the label 1. Long ids keep their digits.
func canonical(n cell.Notation, text string) string {
	if x, ok := parse(n, text); ok && math.Abs(x) < cell.MaxExact {
		return format(x)
	}
	return text
}

// labelOf returns the label that a value of the label's column stands for.
func (c *converter) labelOf(v *dataset.Value) string {
	column, label := &c.schema.columns[c.label], text(v)
	if c.known.all[label] {
		return label
	}
	if v.Kind == dataset.Number && v.Text != "" && c.known.all[format(v.Number)] { // a long id that was learned rounded
		return format(v.Number)
	}
	if v.Kind != dataset.Number && !column.forced {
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
func (c *converter) sharedLabel(v *dataset.Value) string {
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
	if s.typ != "classifier" || s.columns[s.label].forced {
		return nil
	}
	column, groups := &s.columns[s.label], map[string][]string{}
	for _, text := range slices.Sorted(maps.Keys(s.stats[s.label].seen)) {
		label := canonical(column.spelling.Notation, text)
		groups[label] = append(groups[label], text)
	}
	for _, label := range slices.Sorted(maps.Keys(groups)) {
		texts := groups[label]
		code := texts[0] != label && strings.ContainsAny(texts[0], "eE") // such as 2E3
		if (len(texts) > 1 || code) && len(all) < maxWarnings {
			all = append(all, fmt.Sprintf("the label %s stands for %s. --text %s keeps labels as they are written", label, some(texts), quote(column.Name)))
		}
	}
	return all
}
