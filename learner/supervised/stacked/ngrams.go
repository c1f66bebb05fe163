package stacked

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/rows"
)

// The words, the pairs and the sequences of a short text are each scaled to one of these shares of
// the length that its words would have alone. Together they have about the original length.
const wordShare, pairShare, sequenceShare = 0.5, 0.5, 0.75

// wordFactor returns how much the words of a cell are scaled down in favor of its n-grams. It is 1 if there are none.
func wordFactor(x *rows.Cell) float32 { return 1 - float32((1-wordShare)*x.NGramShare) }

// addNGrams adds the pairs and the sequences of a text.
func (f *features) addNGrams(g *rows.NGrams) {
	f.addNGramGroup(g.Key, g.Pairs, "$", pairShare*float64(g.Share))
	f.addNGramGroup(g.Key, g.Sequences, "@chars$", sequenceShare*float64(g.Share))
}

// addNGramGroup adds a group of n-grams, and scales them together. Unlike words, they are not weighted by
// their rarity, which would favor those of typos and names. Unknown ones do not weaken the others.
func (f *features) addNGramGroup(key *rows.Key, span rows.Span, infix string, share float64) {
	v, list := &f.vectors[0], f.row.Words[span.From:span.To]
	f.hashes = f.hashes[:0]
	for i := range list {
		f.hashes = append(f.hashes, list[i].Hash)
	}
	f.ensemble.linear.Index().Prefetch(f.hashes)

	start := len(v.IDs)
	for i := range list {
		w := &list[i]
		v.Append(f.feature(w.Hash, key, infix, w.Text), float32(1+logOf(float32(w.Count))))
	}

	values, squares := v.Values[start:], 0.0
	for _, x := range values {
		squares += float64(x * x)
	}
	length := share * min(categoryValue*math.Sqrt(math.Sqrt(float64(len(list)))), textLength)
	scale := float32(length / math.Sqrt(max(squares, 1)))
	for i := range values {
		values[i] *= scale
	}
}

// sequenceWords returns, for the feature of each sequence of characters in the row, the name of the word that has it.
// An explanation shows those words, because dozens of fragments would crowd out everything else.
func (f *features) sequenceWords() map[uint32]string {
	names := map[uint32]string{}
	for i := range f.row.NGrams {
		g := &f.row.NGrams[i]
		key := g.Key.Name[:min(len(g.Key.Name), maxName)]
		for _, w := range f.row.Words[g.Sequences.From:g.Sequences.To] {
			if id := f.ensemble.linear.Index().Find(w.Hash); id != 0 {
				names[id] = key + "$" + string(g.WordOf(w.Text))
			}
		}
	}
	return names
}
