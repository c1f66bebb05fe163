package examples

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// fewValues is the number of different values up to which a column with several words in a value
// is still a category.
const fewValues = 32

// kindOf returns the kind that a configuration declares for a column that is not part of an array.
func kindOf(c *Column, s *stats) cell.Kind {
	switch {
	case c.Use == AsNumber:
		return cell.Number
	case c.Use == asWeight:
		return cell.Weight
	case c.Use == AsTime:
		return cell.Time
	case c.Use != asText:
		return cell.Ignored
	case c.History:
		return cell.Category
	case c.NGrams || s.words && len(s.seen) > fewValues:
		return cell.Text
	}
	return cell.Category
}

// arrays returns the kinds of the arrays whose elements are not separate columns, by key: sets of
// strings, and long vectors of numbers that are always complete.
func (s *schema) arrays() map[string]cell.Kind {
	type array struct {
		elements, numbers, present int
		gaps                       bool
	}
	found := map[string]array{}
	for i, c := range s.Columns {
		key := c.Name[:cell.Base(c.Name)]
		if key == c.Name || c.forced || i == s.Label {
			continue
		}
		a := found[key]
		a.elements++
		if s.stats[i].isNumber() {
			a.numbers++
		}
		a.present = cmp.Or(a.present, s.stats[i].present)
		a.gaps = a.gaps || s.stats[i].present != a.present || c.Other > 0
		found[key] = a
	}
	kinds := map[string]cell.Kind{}
	for key, a := range found {
		switch own, ok := s.byName[key]; {
		case ok && (own == s.Label || s.Columns[own].forced || s.stats[own].isNumber()):
		case a.numbers == 0:
			kinds[key] = cell.Set
		case a.numbers == a.elements && a.elements >= cell.LongArray && !a.gaps && !ok:
			kinds[key] = cell.Vector
		}
	}
	return kinds
}

// useKinds uses the columns that only models of edition 2 understand: times, and all elements of
// sets and vectors. Numbers and dates with a notation only become times if the model will get declarations.
func (s *schema) useKinds(declarable bool) {
	arrays := s.arrays()
	for i := range s.Columns {
		c := &s.Columns[i]
		switch array := arrays[c.Name[:cell.Base(c.Name)]]; {
		case i == s.Label || c.forced || c.Use == asItComes:
		case array == cell.Set:
			c.Use, c.Why = asText, ""
		case array == cell.Vector:
			c.Use, c.Why = AsNumber, ""
		case s.stats[i].isTime() && c.Why != alwaysTheSame:
			c.Use, c.Why = AsTime, ""
		case declarable && s.hasUnixTimes(i):
			c.Use, c.Why = AsTime, ""
		}
	}
	if declarable {
		s.useDates()
	}
}

// listKinds sets the declarations. The label is ignored, so that a request may contain it.
func (s *schema) listKinds() {
	arrays, listed, rare := s.arrays(), map[string]bool{}, 0
	for i := range s.Columns {
		c := &s.Columns[i]
		d, array := declared.Column{Key: c.Name, Kind: kindOf(c, &s.stats[i]), NGrams: c.NGrams, History: c.History}, c.Name[:cell.Base(c.Name)]
		if kind, ok := arrays[array]; i == s.Label {
			d.Kind, d.Target = cell.Ignored, true
		} else if ok && !c.forced {
			d = declared.Column{Key: array, Kind: kind}
		}
		d.Guessed = c.guessed && !d.Target
		if d.Kind == cell.Number || d.Kind == cell.Weight {
			d.Spelling = c.spelling
		}
		if d.Target && s.onlyLabelHasCommas() {
			d.Notation = cell.Comma
		}
		d.Sparse = d.Kind == cell.Number && c.sparse
		if d.Kind == cell.Time {
			d.Zone = c.zone
			d.Dates = c.spelling.Dates
		}
		if d.Kind != cell.Ignored || d.Target {
			d.Missing = s.missing
		}
		if d.Kind == cell.Number && s.stats[i].rare && rare < maxRare && !omitsZeros(d) {
			d.Missing, rare = append(slices.Clone(s.missing), declared.ZeroMark), rare+1
		}
		if !listed[d.Key] && c.Use != asItComes {
			listed[d.Key] = true
			s.declarations = append(s.declarations, d)
		}
	}
	s.declareIgnoredObjects(listed)
}

// onlyLabelHasCommas reports whether the label has decimal commas, and no input shows that. The web page reads a
// target in the notation of the inputs unless the target declares its own.
func (s *schema) onlyLabelHasCommas() bool {
	for i, c := range s.Columns {
		isNumber := c.Use == AsNumber || c.Use == asWeight
		if i != s.Label && isNumber && c.spelling.Notation == cell.Comma {
			return false
		}
	}
	return s.stats[s.Label].isNumber() && s.Columns[s.Label].spelling.Notation == cell.Comma
}

// PredictOptions returns the options with which predict reads a file like this schema, if the model has no declarations.
func (s *schema) PredictOptions() (text string) {
	for _, c := range s.Columns {
		if c.isWithheld() {
			text += " --ignore " + shell.Quote(c.Name)
		} else if c.Use == asText && c.forced {
			text += " --text " + shell.Quote(c.Name)
		}
	}
	for _, mark := range s.missing {
		text += " --missing " + shell.Quote(mark)
	}
	return text
}

// manyColumns is the number of columns above which plain numbers are not declared. Models find
// these out by themselves.
const manyColumns = 1000

// Declare adapts the schema to a new model with the configuration text, which k describes. If k is declarable, it
// returns the configuration with the kinds of the columns.
func (s *schema) Declare(text []byte, k *Knowledge) []byte {
	s.guessing = k.Guessing
	if !k.Declarable {
		return text
	}
	end := bytes.LastIndexByte(text, '}')
	b := bytes.NewBuffer(bytes.Clone(bytes.TrimSpace(text[:end])))
	b.WriteString(",\n  \"columns\": {")
	n := 0
	for _, d := range s.declarations {
		d.Guessed = d.Guessed && s.guessing
		plain := d.Kind == cell.Number && d.IsPlain() && !d.Sparse
		if n >= cell.MaxColumns-2 && !d.Target && d.Kind != cell.Weight || len(s.declarations) > manyColumns && plain {
			continue
		}
		if n++; n > 1 {
			b.WriteByte(',')
		}
		b.WriteString("\n    " + d.String())
	}
	b.WriteString("\n  }\n}\n")
	return b.Bytes()
}
