package declared

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// This file decides how a model is read if it has learned with other declarations than its server has.

// Compatible reports whether the columns of two configurations differ only in what "jubatus learn" infers from each
// run's data: in guesses, zones and dates.
func Compatible(a, b *config.Value) bool {
	return !slices.ContainsFunc(pairs(a, b), func(p pair) bool { return !differInInferred(p.first, p.second) })
}

// differInInferred is like Compatible for one column.
func differInInferred(x, y entry) bool {
	guesses := x.isGuess() && y.isGuess()
	times := x.Kind == cell.Time && y.Kind == cell.Time && slices.Equal(x.Missing, y.Missing) // so that users can adopt a guess
	return guesses || times || differInTimes(x, y)
}

// Same reports whether two configurations have the same columns.
func Same(a, b *config.Value) bool { return len(Differences(a, b)) == 0 }

// Differences returns the keys of the columns that two configurations declare differently.
func Differences(a, b *config.Value) (keys []string) {
	for _, p := range pairs(a, b) {
		if !config.Equal(p.first.value, p.second.value) {
			keys = append(keys, p.key)
		}
	}
	return keys
}

// OtherZones returns the keys of the columns for which two configurations declare different zones.
func OtherZones(a, b *config.Value) (keys []string) {
	for _, p := range pairs(a, b) {
		bothHaveZones := p.first.Zone != nil && p.second.Zone != nil
		if bothHaveZones && p.first.Zone.String() != p.second.Zone.String() {
			keys = append(keys, p.key)
		}
	}
	return keys
}

// Resolve returns the server's configuration own, with the columns to use for a model that was trained with learned.
// guesses reports whether the server's method accepts the option "guessed".
func Resolve(own, learned *config.Value, guesses bool) *config.Value {
	choose := chooseUnmarked
	if guesses {
		choose = chooseMarked
	}

	columns := &config.Value{Kind: config.Object}
	all := pairs(learned, own) // the order of a model's columns is that of its table
	ignored := slices.DeleteFunc(slices.Clone(all), func(p pair) bool { return !p.second.ignores() || p.first.ignores() })
	for _, p := range all {
		// The model's guess for a member must not keep an object in use that the server ignores.
		onlyGuessed := p.first.Guessed && p.second.value == nil
		if onlyGuessed && slices.ContainsFunc(ignored, func(around pair) bool { return around.second.Covers(p.key) }) {
			continue
		}
		if v := choose(p.second, p.first); v != nil {
			columns.Members = append(columns.Members, config.Member{Name: p.key, Value: v})
		}
	}
	return with(own, "columns", columns)
}

// Unapplied returns the keys for which Resolve does not take the server's declaration, or its lack of one.
func Unapplied(own, learned *config.Value, guesses bool) (keys []string) {
	for _, p := range pairs(Resolve(own, learned, guesses), own) {
		unmentioned := p.first.Guessed && p.second.value == nil
		if !unmentioned && !config.Equal(p.first.value, p.second.value) {
			keys = append(keys, p.key)
		}
	}
	return keys
}

// WithNewTimes returns the model's configuration learned, plus the time columns that only the server's configuration
// own declares. It omits columns that the model has already learned without a declaration.
func WithNewTimes(learned, own *config.Value, hasLearned func(key string) bool) *config.Value {
	columns := &config.Value{Kind: config.Object, Members: slices.Clone(members(learned))}
	for _, p := range pairs(learned, own) {
		isNew := p.first.value == nil && !hasLearned(p.key)
		if isNew && p.second.Kind == cell.Time {
			columns.Members = append(columns.Members, config.Member{Name: p.key, Value: p.second.value})
		}
	}
	return with(learned, "columns", columns)
}

// WithColumnsOf returns a configuration with the columns of another.
func WithColumnsOf(cfg, other *config.Value) *config.Value {
	if columns, ok := other.Member("columns"); ok {
		return with(cfg, "columns", columns)
	}
	return cfg.Without("columns")
}

// chooseMarked returns the declaration to use for a column, or nil. It assumes that all guesses are marked as such.
func chooseMarked(own, learned entry) *config.Value {
	if !own.isGuess() {
		return own.value
	}

	learned.value = withChosenMarks(own, learned)
	if own.Kind == cell.Time && learned.Kind == cell.Time {
		return chooseGuessedTime(own, learned)
	}
	return learned.value
}

// chooseGuessedTime returns the declaration of a column of times that the server's configuration marks as a guess. A user
// may have edited that guess, so it applies as far as it fits what the model has learned.
//
// The model has learned instants, and the notation only says how the server's clients write them. A zone decides their
// hours, so an inferred one applies only to a model without one, which has learned the hours as they were written.
func chooseGuessedTime(own, learned entry) *config.Value {
	if notation, stated := own.value.Member("notation"); stated && own.Dates != learned.Dates {
		learned.value = withOption(learned.value, "notation", notation)
	}

	otherZone := own.Zone != nil && learned.Zone != nil && own.Zone.String() != learned.Zone.String()
	if otherZone && isChosenZone(own.Zone, learned.Zone) {
		zone, _ := own.value.Member("zone")
		return withOption(learned.value, "zone", zone)
	}
	return learned.completed(own, "zone")
}

// chooseUnmarked is like chooseMarked for methods in which inferred declarations look like the user's. Only the model can say
// whether it has learned a column as times. The configuration says how times are written, as far as it states that.
func chooseUnmarked(own, learned entry) *config.Value {
	_, insists := own.value.Member("guessed")
	switch {
	case insists || learned.value == nil:
		return own.value
	case own.Kind == cell.Time && learned.Kind == cell.Time:
		return own.completed(learned, "notation", "zone")
	}
	return learned.value
}

// entry is the declaration of a column in one configuration. It is zero if there is none.
type entry struct {
	Column // zero if the value is not valid
	value  *config.Value
}

// isGuess reports whether the user has not declared the column.
func (e entry) isGuess() bool { return e.value == nil || e.Guessed }

// completed returns e's declaration, plus any of the named options that only other has.
func (e entry) completed(other entry, options ...string) *config.Value {
	v := e.value
	for _, name := range options {
		_, has := v.Member(name)
		option, offered := other.value.Member(name)
		if offered && !has {
			v = withOption(v, name, option)
		}
	}
	return v
}

// withOption returns a copy of a declaration with an option. The declaration may be just the name of a kind.
func withOption(declaration *config.Value, name string, option *config.Value) *config.Value {
	if declaration.Kind == config.String {
		declaration = with(&config.Value{Kind: config.Object}, "kind", declaration)
	}
	return with(declaration, name, option)
}

// differInTimes reports whether two declarations differ at most in their zones, or one has a notation of dates. Without
// its notation, such a column has another kind or no declaration.
func differInTimes(a, b entry) bool {
	dated := a.Dates != cell.ISOOnly || b.Dates != cell.ISOOnly
	return dated || config.Equal(a.value.Without("zone"), b.value.Without("zone"))
}

// pair is a column in two configurations.
type pair struct {
	key           string
	first, second entry
}

// pairs returns the columns of a, and then those that only b has.
func pairs(a, b *config.Value) (all []pair) {
	places := map[string]int{}
	for _, m := range members(a) {
		places[m.Name] = len(all)
		all = append(all, pair{key: m.Name, first: entryOf(m)})
	}

	for _, m := range members(b) {
		if i, ok := places[m.Name]; ok {
			all[i].second = entryOf(m)
		} else {
			all = append(all, pair{key: m.Name, second: entryOf(m)})
		}
	}
	return all
}

func members(cfg *config.Value) []config.Member {
	if columns, ok := cfg.Member("columns"); ok {
		return columns.Members
	}
	return nil
}

func entryOf(m config.Member) entry {
	c, err := Read(m.Name, m.Value)
	if err != nil {
		return entry{value: m.Value}
	}
	return entry{c, m.Value}
}

// with returns a copy of an object whose last member is the given one.
func with(object *config.Value, name string, v *config.Value) *config.Value {
	result := *object.Without(name)
	result.Members = append(slices.Clip(result.Members), config.Member{Name: name, Value: v})
	return &result
}
