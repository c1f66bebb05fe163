package points

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// Up to format 9, the kind of a feature followed from the first $ in its name, which misread keys such as "Price ($)".
// The fields of a feature depend on its kind, so a file has one more element if that makes a difference.

// correctedKinds is the extra element that marks a model whose kinds differ from those of format 9.
const correctedKinds = 2

// changesKind reports whether format 9 has another kind for a feature.
func changesKind(name string) bool {
	before, _ := fv.KindByFirstDollar([]byte(name))
	now, _ := fv.KindOf([]byte(name))
	return now != before
}

// hasWordTwice reports whether a word occurs with and without its mark, as after a MIX with an earlier release.
func (t *features) hasWordTwice() bool {
	return slices.ContainsFunc(t.names.Names(), func(name string) bool { _, ok := t.marked[name]; return ok })
}

// migrate stores all rows again. Their values are intact, but a number that was taken for a word was left out if it was 0.
func (c *Column) migrate() {
	old, stored := c.features, c.rows
	c.features, c.rows = newFeatures(), rows{}
	c.dropIndexes()

	var v fv.Vector
	var numbers []string
	for i, name := range old.names.Names() {
		if kind, _ := fv.KindOf([]byte(name)); kind == standard && old.list[i].kind != standard && old.list[i].rows > 0 {
			numbers = append(numbers, name)
		}
	}

	for row := range stored.n {
		v.Reset()
		for f, x := range stored.at(row).values {
			v.AppendString(old.names.Name(f), x)
		}
		for _, name := range numbers {
			v.AppendString(name, 0) // Set adds the values of a feature that repeats.
		}
		c.Set(row, &v)
	}
}
