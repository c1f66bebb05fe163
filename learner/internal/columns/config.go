package columns

import (
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/config"
)

// Declared are the columns whose kinds a configuration states, by key.
type Declared map[string]declaration

type declaration struct {
	kind     cell.Kind
	notation cell.Notation
}

// Split returns the columns that a configuration declares under the key "columns", and the
// configuration without that key. Errors are those of package config.
func Split(cfg *config.Value) (Declared, *config.Value, error) {
	block, ok := cfg.Member("columns")
	cfg = cfg.Without("columns")
	switch {
	case !ok || block.Kind == config.Null:
		return nil, cfg, nil
	case block.Kind != config.Object:
		return nil, nil, config.Invalid(`"columns" must be an object with a kind for each key, such as {"age": "number"}`)
	case len(block.Members) > cell.MaxColumns:
		return nil, nil, config.Invalid(fmt.Sprintf(`"columns" has %d keys, but the limit is %d`, len(block.Members), cell.MaxColumns))
	}
	all := make(Declared, len(block.Members))
	for _, m := range block.Members {
		d, err := declare(m.Name, m.Value)
		if err != nil {
			return nil, nil, err
		}
		all[m.Name] = d
	}
	return all, cfg, nil
}

// declare reads the name of a kind, or an object with a kind and a notation.
func declare(key string, v *config.Value) (d declaration, err error) {
	kind, notation, noted := v.Str, "", false
	if v.Kind == config.Object {
		o := config.Read(v, ".columns."+key)
		kind = o.String("kind")
		notation, noted = o.OptString("notation")
		if err := o.Err(); err != nil {
			return d, err
		}
	}
	var ok bool
	if d.kind, ok = cell.KindNamed(kind); !ok {
		return d, config.Invalid(fmt.Sprintf("the kind of the column %.100q must be one of %q", key, cell.Declarable))
	}
	if d.notation, ok = cell.NotationNamed(notation); noted && (!ok || d.kind != cell.Number) {
		return d, config.Invalid(fmt.Sprintf("the column %.100q cannot have the notation %.100q: columns of numbers have %q, %q or %q",
			key, notation, cell.Point, cell.Comma, cell.Grouped))
	}
	return d, nil
}
