package columns

import (
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/declared"
	"github.com/jubatus/jubatus-go/learner/config"
)

// Declared are the columns whose kinds a configuration states, by key.
type Declared map[string]declaration

type declaration struct {
	kind     cell.Kind
	spelling *cell.Spelling // nil for plain numbers and the usual marks for missing values
}

// marked reports whether the column has marks of its own for missing values.
func (d declaration) marked() bool { return d.spelling != nil && d.spelling.Missing != nil }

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

// declare reads the name of a kind, or an object with a kind and a spelling.
func declare(key string, v *config.Value) (declaration, error) {
	d, err := declared.Read(key, v)
	if err == nil && (d.Guessed || d.Kind == cell.Weight) {
		err = config.Invalid(fmt.Sprintf(`the column %.100q is "guessed" or a weight, which needs a classifier or regression `+
			`with "edition": 3, the method "adaptive" and the converter "auto"`, key))
	}
	if s := d.Spelling; s.Notation != cell.Point || s.Unit != "" || s.Missing != nil {
		return declaration{d.Kind, &s}, err
	}
	return declaration{kind: d.Kind}, err
}
