package columns

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// Declared are the columns whose kinds a configuration states, by key.
type Declared map[string]declaration

type declaration struct {
	kind     cell.Kind
	spelling *cell.Spelling // nil for plain numbers, times in ISO 8601 without a zone, and the usual marks for missing values
	target   bool
	sparse   bool
}

// of returns the declaration of a key, which is zero if there is none. The members of an ignored object are ignored.
func (all Declared) of(key []byte) declaration {
	d, own := all[string(key)]
	if own || len(all) == 0 || bytes.IndexByte(key, '/') < 0 {
		return d
	}
	for parent := range cell.Parents(string(key[:cell.Base(key)])) {
		if around := all[parent]; around.kind == cell.Ignored && !around.target {
			return declaration{kind: cell.Ignored}
		}
	}
	return d
}

// marked reports whether the column has marks of its own for missing values.
func (d declaration) marked() bool { return d.spelling != nil && d.spelling.Missing != nil }

// Split returns the columns that a configuration declares under the key "columns", and the
// configuration without that key. Errors are those of package config.
func Split(cfg *config.Value) (Declared, *config.Value, error) {
	list, err := declared.Checked(cfg)
	if err != nil {
		return nil, nil, err
	}
	all := make(Declared, len(list))
	for _, c := range list {
		if c.Guessed || c.Kind == cell.Weight {
			return nil, nil, config.Invalid(fmt.Sprintf(`the column %.100q is "guessed" or a weight, which needs a classifier or regression `+
				`with "edition": 3, the method "adaptive" and the converter "auto"`, c.Key))
		}
		if c.NGrams || c.History {
			return nil, nil, config.Invalid(fmt.Sprintf(`the column %.100q has "ngrams" or "history", which need a classifier or regression `+
				`with "edition": 3, the method "adaptive" and the converter "auto"`, c.Key))
		}
		d := declaration{kind: c.Kind, target: c.Target, sparse: c.Sparse}
		if !c.IsPlain() {
			d.spelling = &c.Spelling
		}
		all[c.Key] = d
	}
	return all, cfg.Without("columns"), nil
}

// Declare implements declarations.Reader.
func (t *Table) Declare(cfg *config.Value) (use func(), err error) {
	if *t.declared.Load() == nil { // the table's keys are not datum keys
		return func() {}, nil
	}
	all, _, err := Split(cfg)
	return func() { t.use(all) }, err
}

func (t *Table) use(all Declared) {
	sparse := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return !all[key].sparse })
	t.sparse.Store(&sparse)
	t.declared.Store(&all)
}

// Empty implements declarations.Reader.
func (t *Table) Empty() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.rows == 0
}
