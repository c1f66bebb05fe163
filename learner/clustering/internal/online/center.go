package online

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/fv"
)

// maxWords is the largest number of words that describe a key of a center.
const maxWords = 10

// Center sets v to the features of a center, in their original units and except for words. For each key
// with words, it returns the most characteristic ones as a text, about as many as a point has.
func (s *Stream) Center(cluster int, v *fv.Vector) (texts []datum.Pair) {
	type scored struct {
		name  string
		score float64
	}
	v.Reset()
	g, space := &s.groups[cluster], s.fit.space
	words := make([][]scored, len(space.words))
	for i, a := range space.axes {
		name := space.names.Name(uint32(i))
		switch x, ok := g.coordinate(&a); {
		case !ok, a.kind == word && a.rows == 1 && g.n > maxWords: // such as an id
		case a.kind == word && space.words[a.key] > 1:
			words[a.key] = append(words[a.key], scored{name, x / math.Sqrt(a.unit)}) // favors rare words
		case a.kind == word:
			words[a.key] = append(words[a.key], scored{name, x})
		case x >= 0.5 || !strings.Contains(name, "$"): // a string of a rule only if it is typical
			v.AppendString(name, a.original(x))
		}
	}
	v.SortMerge()
	for number, list := range words {
		slices.SortFunc(list, func(a, b scored) int { return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.name, b.name)) })
		key := space.keys.Name(uint32(number))
		var text []string
		for i, w := range list[:min(len(list), maxWords)] {
			// Words with the same score probably belong together, as in "new york".
			if i >= int(math.Round(space.words[number])) && w.score < list[i-1].score {
				break
			}
			text = append(text, w.name[len(key)+1:])
		}
		if len(text) > 0 {
			texts = append(texts, datum.Pair{Key: []byte(key), Value: []byte(strings.Join(withoutParts(text), " "))})
		}
	}
	return texts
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
