package dates

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Option is what --dates states. The zero value states nothing.
type Option struct {
	All      cell.DateNotation // the notation of all columns with dates
	None     bool              // whether no notation is inferred
	Periods  bool              // whether the columns with months or quarters are times
	byColumn map[string]cell.DateNotation
}

// Advice ends a message about dates whose order is not known.
const Advice = "--dates dmy, mdy or ymd states the order of day, month and year"

// ParseOption reads values such as dmy, none and shipped=excel.
func ParseOption(values []string) (Option, error) {
	o := Option{byColumn: map[string]cell.DateNotation{}}
	for _, value := range values {
		equals := strings.LastIndexByte(value, '=')
		notation, known := cell.DateNotationNamed(strings.ToLower(value[equals+1:]))
		switch {
		case value == "none":
			o.None = true
		case !known:
			return o, fmt.Errorf("--dates is dmy, mdy, ymd, excel, period or none, or is for one column, as in shipped=dmy; not %q", value)
		case equals < 0 && notation == cell.Period:
			o.Periods = true
		case equals < 0:
			o.All = notation
		default:
			o.byColumn[value[:equals]] = notation
		}
	}
	return o, nil
}

// Columns returns the columns that have their own notation, in any order.
func (o Option) Columns() []string { return slices.Collect(maps.Keys(o.byColumn)) }

// Named returns the notation that is stated for the name or the number of a column, or cell.ISOOnly.
func (o Option) Named(name string, index int) cell.DateNotation {
	if notation, ok := o.byColumn[name]; ok || len(o.byColumn) == 0 {
		return notation
	}
	return o.byColumn[strconv.Itoa(index+1)]
}

// For returns the notation that is stated for a column with dates, or cell.ISOOnly.
func (o Option) For(name string, index int) cell.DateNotation {
	if notation := o.Named(name, index); notation != cell.ISOOnly {
		return notation
	}
	if o.Periods && o.All == cell.ISOOnly {
		return cell.Period
	}
	return o.All
}

// Check returns an error if the option is for a column that a table lacks.
func (o Option) Check(names []string) error {
	for _, column := range slices.Sorted(maps.Keys(o.byColumn)) {
		number, err := strconv.Atoi(column)
		numbered := err == nil && 1 <= number && number <= len(names)
		if !numbered && !slices.Contains(names, column) {
			return fmt.Errorf("--dates: there is no column %q. The columns are %s", column, display.Some(names))
		}
	}
	return nil
}

// Without returns the option without what it states for a column.
func (o Option) Without(column string) Option {
	o.byColumn = maps.Clone(o.byColumn)
	delete(o.byColumn, column)
	return o
}
