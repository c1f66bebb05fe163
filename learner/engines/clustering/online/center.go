package online

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// maxWords is the largest number of words that describe a key of a center.
const maxWords = 10

// Center sets v to the features of a center, in their original units and except for words. For each key
// with words, it returns the most characteristic ones as a text, about as many as a point has.
func (s *Stream) Center(cluster int, v *fv.Vector) (texts []datum.Pair) {
	g, space := &s.groups[cluster], s.fit.space
	words := space.newSelections()

	v.Reset()
	for i := range space.axes {
		a := &space.axes[i]
		if a.kind == word && a.rows == 1 && g.n > maxWords { // a word that occurs once, such as an id
			continue
		}
		x, ok := g.coordinate(a)
		if !ok {
			continue
		}
		if a.kind == word {
			words[a.key].Add(-space.score(a, x), uint32(i))
			continue
		}
		name := space.names.Name(uint32(i))
		isRuleString := a.kind == plain && strings.Contains(name, "$") && !strings.HasSuffix(name, "]@num")
		if isTypical := x >= 0.5; isTypical || !isRuleString {
			v.AppendString(name, a.original(x))
		}
	}
	v.SortMerge()

	for key := range words {
		if best := words[key].Sorted(); len(best) > 0 {
			texts = append(texts, space.text(uint32(key), best))
		}
	}
	return texts
}

// newSelections returns a selection of the best words for each key. Its items are negated scores and the numbers of features.
func (s *space) newSelections() []topk.Smallest[float64] {
	byName := func(a, b uint32) bool { return s.names.Name(a) < s.names.Name(b) }
	all := make([]topk.Smallest[float64], len(s.words))
	for key := range all {
		all[key].Tie = byName
		all[key].Reset(maxWords)
	}
	return all
}

// score returns how characteristic a word is of a center in which it has a coordinate.
func (s *space) score(a *axis, x float64) float64 {
	if s.words[a.key] > 1 {
		return x / math.Sqrt(a.unit) // favors rare words
	}
	return x
}

// text joins the first of a key's best words, about as many as a point has.
func (s *space) text(number uint32, best []topk.Item[float64]) datum.Pair {
	key := s.keys.Name(number)
	usual := int(math.Round(s.words[number]))

	var words []string
	for i, w := range best {
		// Words with the same score probably belong together, as in "new york".
		if i >= usual && w.X > best[i-1].X {
			break
		}
		name, _, _ := fv.CutMark([]byte(s.names.Name(w.Row)))
		words = append(words, string(name[len(key)+1:]))
	}
	return datum.Pair{Key: []byte(key), Value: []byte(strings.Join(withoutParts(words), " "))}
}

// withoutParts returns words without those that are parts of others, as "york" is of "new-york".
func withoutParts(words []string) []string {
	var parts []string
	for _, w := range words {
		if split := strings.FieldsFunc(w, func(r rune) bool { return unicode.IsPunct(r) || unicode.IsSymbol(r) }); len(split) > 1 {
			parts = append(parts, split...)
		}
	}
	return slices.DeleteFunc(words, func(w string) bool { return slices.Contains(parts, w) })
}

// coordinate returns a coordinate of the mean, and whether any row has the feature.
func (g *group) coordinate(a *axis) (x float64, ok bool) {
	switch {
	case a.at == none || g.n == 0:
		return 0, false
	case a.dense:
		return g.mean[a.at], g.mean[a.at] != 0 || a.kind == measure && g.count[a.at] > 0
	}
	return g.sum[a.at] / g.n, g.sum[a.at] != 0
}

// original converts a coordinate to a value, without the digits that are errors of rounding.
func (a *axis) original(x float64) float64 {
	value := a.origin + float64(x*a.unit)
	if math.Abs(value) < 1e-13*math.Abs(a.origin) {
		return 0
	}
	if x != 0 {
		value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', 14, 64), 64)
	}
	return value
}
