package fv

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Numbers is how an engine of edition 2 wants the numbers of the converter "auto" and of the
// type "standard".
type Numbers uint8

const (
	// Standardized numbers are in units that are learned from the data. They suit models with
	// weights, which follow when the units change.
	Standardized Numbers = iota
	// Raw numbers are as they were sent, and no feature depends on earlier data. They suit
	// engines that store vectors.
	Raw
	// Rescaled is like Raw for engines that standardize the features "KEY@standard" themselves.
	// These are also present if they are 0.
	Rescaled
)

// Options are what a converter depends on besides its block of the configuration.
type Options struct {
	Edition edition.Edition
	Columns columns.Declared
	Remote  bool // whether the configuration is from another host, see engine.Env

	// The remaining fields only apply to edition 2.

	Numbers Numbers
	// Predicts reports whether the engine predicts from what it has learned. Convert then leaves
	// out the keys that it has never learned.
	Predicts bool
	// Searches reports whether the results of Convert are queries for stored rows. Queries that
	// cannot be compared with any row are then Unknown.
	Searches bool
	// Inputs reports whether the converter "auto" also sets Vector.Inputs.
	Inputs bool
}

// ReadOptions returns the edition and the columns of an engine's configuration, and the rest of
// it. Errors are those of package config.
func ReadOptions(cfg *config.Value, remote bool) (o Options, rest *config.Value, err error) {
	o.Remote = remote
	if o.Edition, rest, err = edition.Read(cfg); err != nil || o.Edition == edition.First {
		return o, rest, err
	}
	o.Columns, rest, err = columns.Split(rest)
	return o, rest, err
}

// Build is like New for any edition.
func Build(converter *config.Value, path string, o Options) (*Converter, error) {
	c, err := New(converter, path, o.Remote)
	if err != nil || o.Edition < edition.Second {
		return c, err
	}
	if o.Edition >= edition.Third && edition.Ruleless(converter) {
		return nil, config.Converter(edition.NoRules)
	}
	standard := c.numbers != nil
	c.numbers, c.options = nil, o
	switch {
	case c.auto:
		c.columns, c.fill = columns.New(o.Columns), c.fillColumns
	case standard && o.Numbers == Raw:
		return nil, config.Converter(`from edition 2 on, this method cannot have the type "standard": it stores rows, which would keep ` +
			`the mean and the deviation of the moment of their arrival. Use the type "num" with the filter "gaussian_normalization"`)
	default:
		c.columns, c.fill = columns.NewLiteral(o.Columns), c.fillCanonical
	}
	c.columns.Unscaled = o.Numbers != Standardized || !c.auto && !standard
	return c, nil
}

// read reads a datum into the row of the scratch.
func (c *Converter) read(d *datum.Datum, v *Vector, s *scratch, update bool) error {
	if len(d.Strings)+len(d.Nums)+len(d.Binaries) > max(c.features, defaultFeatures) {
		return errTooLarge
	}
	if err := c.columns.Read(d, &s.row); err != nil {
		return err
	}
	if c.options.Predicts && !update && !v.probe {
		s.row.DropUnknown()
		v.unknown = len(s.row.Cells) == 0 && s.row.Data > 0
	}
	if c.options.Searches && !update {
		v.unknown = s.row.Data > 0 && !c.columns.Comparable(&s.row)
		v.partial = c.auto && s.row.HasVector() // the columns that it lacks are then metadata, not missing values
	}
	return nil
}

// fillCanonical applies the rules to a datum as its columns read it.
func (c *Converter) fillCanonical(d *datum.Datum, v *Vector, s *scratch, update bool) error {
	if plain := c.columns.ReadPlain(d, &s.row); plain != nil {
		err := c.fillRules(plain, v, s, update)
		if err == nil && !s.repeated {
			s.stringRules = s.stringRules[:0]
			for _, p := range s.strings[:min(len(s.strings), len(plain.Strings))] {
				s.stringRules = append(s.stringRules, p.rules)
			}
		}
		s.repeated = err == nil // a plain datum has the same keys as the previous datum
		return err
	}
	s.repeated = false
	if err := c.read(d, v, s, update); err != nil {
		return err
	}
	return c.fillRules(s.row.Datum(), v, s, update)
}

// standardizeColumns learns the row if update is set, and converts the features of the type
// "standard" in edition 2.
func (c *Converter) standardizeColumns(v *Vector, s *scratch, update bool) {
	if c.options.Numbers != Standardized {
		s.standard = s.standard[:0]
	}
	s.cells = s.cells[:0]
	values, next := len(s.row.Cells), 0
	for _, i := range s.standard {
		key := v.Key(int(i))
		key = key[:len(key)-len(standardSuffix)]
		// Features are in the order of the cells, except for the results of filters.
		at := slices.IndexFunc(s.row.Cells[next:values], func(x columns.Cell) bool { return x.Kind == cell.Number && string(x.Key) == string(key) })
		if at >= 0 {
			next += at
			at = next
		} else {
			at, next = len(s.row.Cells), values
			c.columns.AddNumber(&s.row, key, v.features[i].value)
		}
		s.cells = append(s.cells, at)
	}
	if update {
		c.columns.Learn(&s.row)
	}
	for j, i := range s.standard {
		x := &s.row.Cells[s.cells[j]]
		z, place := standardScore(x, v.features[i].value)
		v.features[i].value = z
		v.addMarks(x, place)
	}
}

// standardSuffix ends the keys of the features of the type "standard".
const standardSuffix = "@standard"

// AppendColumns appends the answer of the method get_columns.
func (c *Converter) AppendColumns(out []byte) ([]byte, error) {
	if c.columns == nil {
		return nil, columns.ErrNone
	}
	return c.columns.AppendList(out), nil
}

// ColumnsStatus reports the keys of get_status that describe the columns. Edition 1 has none.
func (c *Converter) ColumnsStatus(set func(key, value string)) {
	if c.columns != nil {
		c.columns.Status(set)
	}
}
