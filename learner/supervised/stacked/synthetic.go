package stacked

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// This file makes data that resemble those which a classifier has learned, from what the model knows about its columns.

// mostSyntheticValues limits the values in all data of one call together.
const mostSyntheticValues = 1 << 18

// synthesize returns up to n different encoded data. They have no vectors, of which a model knows too little.
func (e *ensemble) synthesize(n int, seed uint64) (encoded [][]byte) {
	data := make([]datum.Datum, min(n, int(mostSyntheticValues/e.valuesPerRow())))
	if len(data) == 0 {
		return nil
	}

	e.drawNumbers(data)
	e.drawStrings(data, rand.New(rand.NewPCG(seed, 0)))

	seen := map[string]bool{}
	for i := range data {
		b := data[i].Append(nil)
		if !seen[string(b)] {
			seen[string(b)] = true
			encoded = append(encoded, b)
		}
	}
	return encoded
}

// valuesPerRow returns about how many values a synthetic datum has, and at least 1.
func (e *ensemble) valuesPerRow() float64 {
	values := e.totals.all[numbersAt]
	for id := range e.settled {
		values += float64(max(e.linear.Count(id+1), 0))
	}
	return values/e.rows() + 1
}

// drawNumbers gives each datum the numbers of one row in the columns' samples. With fewer rows than data, rows are reused.
func (e *ensemble) drawNumbers(data []datum.Datum) {
	t := &e.catalog
	byRow := map[float32][]datum.Num{}
	for i := range t.columns {
		c := &t.columns[i]
		if c.numeric < 0 || c.tally[cell.Vector] > 0 { // the sample of a vector's column has lengths
			continue
		}
		key := []byte(t.keys[i])
		for priority, x := range t.numeric[c.numeric].Entries {
			byRow[priority] = append(byRow[priority], datum.Num{Key: key, Value: x})
		}
	}

	// Beyond the size of a sample, a row is complete only in its rare columns.
	priorities := slices.Sorted(maps.Keys(byRow))
	priorities = priorities[:min(len(priorities), restockRows)]
	for i := 0; i < len(data) && len(priorities) > 0; i++ {
		data[i].Nums = slices.Clone(byRow[priorities[i%len(priorities)]])
	}
}

// drawStrings gives the data the words and categories of each column, as frequently as the learned rows have had them.
func (e *ensemble) drawStrings(data []datum.Datum, random *rand.Rand) {
	t := &e.catalog
	dealers := make([]dealer, len(t.columns))
	for id := uint32(1); id <= e.settled; id++ {
		column, word := t.wordOf(e.linear.Index().Name(id))
		if word != nil {
			share := float64(e.linear.Count(id)) / e.rows()
			dealers[column].deal(word, share, len(data), random)
		}
	}

	for column, d := range dealers {
		for i, text := range d.texts {
			if len(text) > 0 {
				data[i].Strings = append(data[i].Strings, datum.Pair{Key: []byte(t.keys[column]), Value: text})
			}
		}
	}
}

// wordOf returns the column and the word in the name of a feature. The word is nil for other features, such as phrases.
func (t *catalog) wordOf(name []byte) (column int32, word []byte) {
	for end := bytes.LastIndexByte(name, '$'); end >= 0; end = bytes.LastIndexByte(name[:end], '$') {
		column, known := t.numbers[string(name[:end])]
		if known && !bytes.ContainsRune(name[end:], ' ') {
			return column, name[end+1:]
		}
	}
	return 0, nil
}

// dealer distributes words among texts like cards, so that all texts get about equally many. The
// texts of a column with categories thus get one each. The zero value has dealt none.
type dealer struct {
	texts   [][]byte
	waiting []int   // the texts that have yet to get a word in this round
	owed    float64 // the fraction of a word that has not been dealt
}

// deal adds a word to a share of n texts.
func (d *dealer) deal(word []byte, share float64, n int, random *rand.Rand) {
	for d.owed += share * float64(n); d.owed >= 1; d.owed-- {
		if d.texts == nil {
			d.texts = make([][]byte, n)
		}
		if len(d.waiting) == 0 {
			d.waiting = random.Perm(n)
		}

		text := &d.texts[d.waiting[0]]
		d.waiting = d.waiting[1:]
		*text = append(append(*text, ' '), word...)
	}
}
