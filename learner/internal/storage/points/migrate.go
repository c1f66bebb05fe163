package points

import "github.com/jubatus/jubatus-go/learner/fv"

// Up to format 9, the kind of a feature followed from the first $ in its name, which misread keys such as "Price ($)".
// The fields of a feature depend on its kind, so a file has one more element if that makes a difference.

// correctedKinds is the value of that element.
const correctedKinds = 2

// changesKind reports whether format 9 has another kind for a feature.
func changesKind(name string) bool {
	before, _ := fv.KindByFirstDollar([]byte(name))
	now, _ := fv.KindOf([]byte(name))
	return now != before
}

// correctKinds stores the rows of a column with the kinds of format 9 again. Their values are intact, but a number that
// was taken for a word was left out if it was 0.
func (c *Column) correctKinds() {
	old, stored := c.features, c.rows
	c.features, c.rows = newFeatures(), rows{}
	c.dropIndexes()

	var numbers []uint32
	for i, name := range old.names.Names() {
		f := c.features.add([]byte(name), fv.KindOf)
		becameNumber := c.features.list[f].kind == standard && old.list[i].kind != standard
		if becameNumber && old.list[i].rows > 0 {
			numbers = append(numbers, f)
		}
	}

	for row := range stored.n {
		c.builder.reset()
		for f, x := range stored.at(row).values {
			c.builder.add(f, c.features.list[f].kind, x)
		}
		for _, f := range numbers {
			c.builder.add(f, standard, 0)
		}
		c.set(row, c.compact(c.builder.vector(), row))
	}
}
