package declared

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file decides whether a trained model can take the declarations of another configuration. Conflicts compares only the
// configurations. If the model has no declaration for a column, the rest depends on what it has learned, which Misfits checks.

// AcceptsGuesses reports whether typ and cfg describe edition 3's adaptive classifier or regression. Only these models
// accept the option "guessed". They are also the only ones that can stop using a learned column, because other models
// keep it in their stored rows or series.
func AcceptsGuesses(typ string, cfg *config.Value) bool {
	edition, numbered := cfg.Member("edition")
	method, named := cfg.Member("method")
	converter, own := cfg.Member("converter")

	supervised := typ == "classifier" || typ == "regression"
	automatic := !own || converter.Kind == config.Null || converter.Str == "auto"
	return supervised && automatic && numbered && edition.Int >= 3 && named && method.Str == "adaptive"
}

// Conflicts returns the keys of the columns whose declarations a trained model cannot change from before to after.
func Conflicts(typ string, before, after *config.Value) (keys []string) {
	guesses := AcceptsGuesses(typ, after)
	for _, p := range pairs(before, after) {
		if !differInInferred(p.first, p.second) && !mayChange(p.first, p.second, guesses) {
			keys = append(keys, p.key)
		}
	}
	return keys
}

// mayChange reports whether a model can keep its weights if a user changes a declaration. guesses is the result of AcceptsGuesses.
func mayChange(before, after entry, guesses bool) bool {
	_, insists := after.value.Member("guessed")
	switch {
	case after.ignores() && guesses: // the model treats the column's values as missing
		return true
	case before.NGrams != after.NGrams:
		return false
	case after.isGuess(): // the model's declaration stays
		return true
	case before.Target:
		return after.Kind == cell.Ignored
	case before.isOpen():
		return true
	}

	// Without guesses, the model's options stay unless the user insists on others.
	applies := guesses || insists
	return applies && before.Kind == after.Kind && before.Sparse == after.Sparse
}

// ignores reports whether the user wants the column to have no effect.
func (e entry) ignores() bool { return e.Kind == cell.Ignored && !e.Guessed }

// isOpen reports whether the model's use of the column cannot be determined from the declaration alone.
func (e entry) isOpen() bool {
	// An ignored input may have been learned before it was declared, or in spite of a guess. A target is never guessed.
	ignoredInput := e.Kind == cell.Ignored && !e.Target
	return e.value == nil || ignoredInput
}

// Covers reports whether c's declaration also applies to an undeclared key: an element of the array c, or a member of
// the ignored object c.
func (c Column) Covers(key string) bool {
	base := key[:cell.Base(key)]
	if key == c.Key || base == c.Key {
		return true
	}
	return c.Kind == cell.Ignored && !c.Guessed && !c.Target && slices.Contains(slices.Collect(cell.Parents(base)), c.Key)
}

// Added returns the user's declarations in after that Misfits must check, for a model that was trained with before.
func Added(typ string, before, after *config.Value) (added []Column) {
	guesses := AcceptsGuesses(typ, after)
	for _, p := range pairs(before, after) {
		old, next := p.first, p.second
		dropped := next.ignores() && guesses // the model treats the column's values as missing
		harmless := next.isGuess() || dropped || differInInferred(old, next)
		if old.isOpen() && !harmless {
			added = append(added, next.Column)
		}
	}
	return added
}

// Misfits returns an error if a model has learned one of the added columns with another kind. columns is its result of get_columns.
func Misfits(added []Column, columns []byte) error {
	d := mpack.Decode(new(mpack.NewReader(columns)))
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		var key, name string
		var count uint64
		d.Fields(&key, &name, nil, &count)

		kind, _ := cell.KindNamed(name)
		if count == 0 || kind == cell.Ignored {
			continue
		}
		for _, c := range added {
			if (c.Kind != kind || c.Sparse) && c.Covers(key) {
				return fmt.Errorf("the model has learned the column %.100q with the kind %s, so it cannot take the declaration %s", key, name, c)
			}
		}
	}
	return d.Err()
}

// WithIgnored returns cfg with the columns in keys declared as ignored.
func WithIgnored(cfg *config.Value, keys []string) *config.Value {
	ignored := &config.Value{Kind: config.String, Str: cell.Ignored.String()}
	columns := &config.Value{Kind: config.Object, Members: slices.Clone(members(cfg))}
	for _, key := range keys {
		// A column keeps its place, by which predict reads files without a header.
		if i := slices.IndexFunc(columns.Members, func(m config.Member) bool { return m.Name == key }); i >= 0 {
			columns.Members[i].Value = ignored
		} else {
			columns.Members = append(columns.Members, config.Member{Name: key, Value: ignored})
		}
	}
	return with(cfg, "columns", columns)
}
