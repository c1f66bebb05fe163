package stacked

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/internal/methods/rows"
	"github.com/jubatus/jubatus-go/learner/internal/methods/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The words, the pairs and the sequences of a short text are each scaled to one of these shares of the length that its
// words would have alone. Together they are about as long.
const wordShare, pairShare, sequenceShare = 0.5, 0.5, 0.75

// wordFactor returns how much the words of a cell are scaled down in favor of its n-grams. It is 1 if there are none.
func wordFactor(x *rows.Cell) float32 { return 1 - float32((1-wordShare)*x.NGramShare) }

// addNGrams adds the pairs and the sequences of a text.
func (f *features) addNGrams(g *rows.NGrams) {
	f.addNGramGroup(g.Key, g.Pairs, "$", pairShare*float64(g.Share))
	f.addNGramGroup(g.Key, g.Sequences, "@chars$", sequenceShare*float64(g.Share))
}

// addNGramGroup adds some n-grams, and scales them together. Unlike words, they are not weighted by their rarity, which would
// favor those of typos and names. Unknown ones do not weaken the others.
func (f *features) addNGramGroup(key *rows.Key, span rows.Span, infix string, share float64) {
	v, list := &f.vectors[0], f.row.Words[span.From:span.To]
	f.hashes = f.hashes[:0]
	for i := range list {
		f.hashes = append(f.hashes, list[i].Hash)
	}
	f.model.linear.Index().Prefetch(f.hashes)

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
			if id := f.model.linear.Index().Find(w.Hash); id != 0 {
				names[id] = key + "$" + string(g.WordOf(w.Text))
			}
		}
	}
	return names
}

// ngramsMark is a further element of models and diffs with n-grams. It makes a release that lacks n-grams refuse them
// instead of misreading them.
const ngramsMark = "ngrams"

// needsNGrams reports whether the model's packed form and its diffs get the mark.
func (m *Model) needsNGrams() bool { return m.marked || m.options.Declarations.Load().HasNGrams() }

// appendHeader begins an array of n elements, which the mark precedes if it is wanted.
func appendHeader(b []byte, n int, marked bool) []byte {
	if !marked {
		return mpack.AppendArrayHeader(b, n)
	}
	return mpack.AppendRaw(mpack.AppendArrayHeader(b, n+1), ngramsMark)
}

// readHeader reads what appendHeader wrote.
func readHeader(r *mpack.Reader, d *mpack.Decoder, n int) (marked bool) {
	ahead := *r
	if size, _ := ahead.ArrayHeader(); size != n+1 {
		d.ArrayOf(n)
		return false
	}

	d.ArrayOf(n + 1)
	return flat.Require(d, d.String() == ngramsMark)
}
