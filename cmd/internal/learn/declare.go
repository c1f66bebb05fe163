package learn

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/config"
)

// fewValues is the number of different values up to which a column with several words in a value
// is still a category.
const fewValues = 32

// kindOf returns the kind that a configuration declares for a column that is not part of an array.
func kindOf(c *column, s *stats) cell.Kind {
	switch {
	case c.Use == asNumber:
		return cell.Number
	case c.Use == asWeight:
		return cell.Weight
	case c.Use == asTime:
		return cell.Time
	case c.Use != asText:
		return cell.Ignored
	case s.words && len(s.seen) > fewValues:
		return cell.Text
	}
	return cell.Category
}

// arrays returns the kinds of the arrays whose elements are not separate columns, by key: sets of
// strings, and long vectors of numbers that are always complete.
func (s *schema) arrays(all []stats) map[string]cell.Kind {
	type array struct {
		elements, numbers, present int
		gaps                       bool
	}
	found := map[string]array{}
	for i, c := range s.columns {
		key := c.Name[:cell.Base(c.Name)]
		if key == c.Name || c.forced || i == s.label {
			continue
		}
		a := found[key]
		if a.elements++; all[i].isNumber() {
			a.numbers++
		}
		a.present = cmp.Or(a.present, all[i].present)
		a.gaps = a.gaps || all[i].present != a.present || c.Other > 0
		found[key] = a
	}
	kinds := map[string]cell.Kind{}
	for key, a := range found {
		switch own, ok := s.byName[key]; {
		case ok && (own == s.label || s.columns[own].forced || all[own].isNumber()):
		case a.numbers == 0:
			kinds[key] = cell.Set
		case a.numbers == a.elements && a.elements >= cell.LongArray && !a.gaps && !ok:
			kinds[key] = cell.Vector
		}
	}
	return kinds
}

// useKinds uses the columns that only models of edition 2 understand: times, and all elements of
// sets and vectors.
func (s *schema) useKinds(all []stats) {
	arrays := s.arrays(all)
	for i := range s.columns {
		c := &s.columns[i]
		switch array := arrays[c.Name[:cell.Base(c.Name)]]; {
		case i == s.label || c.forced || c.Use == asItComes:
		case array == cell.Set:
			c.Use, c.Why = asText, ""
		case array == cell.Vector:
			c.Use, c.Why = asNumber, ""
		case all[i].isTime() && c.Why != alwaysTheSame:
			c.Use, c.Why = asTime, ""
		}
	}
}

// listKinds sets the declarations. The label is ignored, so that a request may contain it.
func (s *schema) listKinds(all []stats) {
	arrays, listed := s.arrays(all), map[string]bool{}
	for i := range s.columns {
		c := &s.columns[i]
		d, array := declared.Column{Key: c.Name, Kind: kindOf(c, &all[i])}, c.Name[:cell.Base(c.Name)]
		if kind, ok := arrays[array]; i == s.label {
			d.Kind, d.Target = cell.Ignored, true
		} else if ok && !c.forced {
			d = declared.Column{Key: array, Kind: kind}
		}
		if d.Guessed = c.guessed && !d.Target; d.Kind == cell.Number || d.Kind == cell.Weight {
			d.Spelling = c.spelling
		}
		if d.Kind != cell.Ignored || d.Target {
			d.Missing = s.missing
		}
		if d.Kind == cell.Number && all[i].rare && len(s.columns) <= maxRare && !omitsZeros(d) {
			d.Missing = append(slices.Clone(s.missing), zeroMark)
		}
		if !listed[d.Key] && c.Use != asItComes {
			listed[d.Key] = true
			s.declarations = append(s.declarations, d)
		}
	}
}

// options returns those with which predict reads a file like the schema, if the model has no declarations.
func (s *schema) options() (text string) {
	for _, c := range s.columns {
		if c.Use == leftOut {
			text += " --ignore " + quote(c.Name)
		} else if c.Use == asText && c.forced {
			text += " --text " + quote(c.Name)
		}
	}
	for _, mark := range s.missing {
		text += " --missing " + quote(mark)
	}
	return text
}

// manyColumns is the number of columns above which plain numbers are not declared. Models find
// these out by themselves.
const manyColumns = 1000

// editionOf returns the edition of a configuration.
func editionOf(text []byte) int64 {
	v, _ := config.Parse(text) // the engine reports what is wrong
	if edition, ok := v.Member("edition"); ok {
		return edition.Int
	}
	return 1
}

// hasColumns reports whether the models of a configuration know their columns.
func hasColumns(text []byte) bool { return editionOf(text) >= 2 }

// takesGuesses reports whether the configuration of a classifier or regression can have guessed
// kinds and a weight.
func takesGuesses(text []byte) bool {
	v, _ := config.Parse(text)
	method, named := v.Member("method")
	converter, own := v.Member("converter")
	return editionOf(text) >= 3 && named && method.Str == "adaptive" && (!own || converter.Str == "auto")
}

// declare returns a configuration with the kinds of the columns.
func (s *schema) declare(text []byte) []byte {
	end := bytes.LastIndexByte(text, '}')
	b := bytes.NewBuffer(bytes.Clone(bytes.TrimSpace(text[:end])))
	b.WriteString(",\n  \"columns\": {")
	n, guessing := 0, supervised(s.typ) && takesGuesses(text)
	for _, d := range s.declarations {
		d.Guessed = d.Guessed && guessing
		plain := d.Kind == cell.Number && d.Notation == cell.Point && d.Unit == "" && d.Missing == nil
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
