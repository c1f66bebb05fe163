package online

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// A center lists the words with the highest scores, and equal ones by their names, wherever they are in the vocabulary.
func TestCenterHasTheBestWords(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, vocabulary := range []int{1, 2, maxWords - 1, maxWords, maxWords + 1, 500} {
		for _, levels := range []int{1, 3, 1000} { // few of them cause ties
			weights := map[string]float64{}
			for i := range vocabulary {
				weights[fmt.Sprint("w", i)] = float64(1 + random.IntN(levels))
			}
			words := slices.SortedFunc(maps.Keys(weights), func(a, b string) int {
				return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a, b))
			})

			features := map[string]float64{wordOf("color", "red"): 1}
			for word, weight := range weights {
				features[wordOf("text", word)] = weight
			}
			s := streamOf(1, []*Point{pointOf(random, features)})

			got := fmt.Sprintf("%s", s.Center(0, new(fv.Vector)))
			want := fmt.Sprintf("[{color red} {text %s}]", strings.Join(words[:min(vocabulary, maxWords)], " "))
			if got != want {
				t.Errorf("%d words with %d weights: got %s, want %s", vocabulary, levels, got, want)
			}
		}
	}
}

func TestCenterOrdersTiesByName(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var points []*Point
	for _, word := range []string{"c", "a", "b"} {
		points = append(points, pointOf(random, map[string]float64{wordOf("text", word): 1}))
	}

	if got := fmt.Sprintf("%s", streamOf(1, points).Center(0, new(fv.Vector))); got != "[{text a b c}]" {
		t.Errorf("got %s", got)
	}
}

func TestCenterLeavesOutIDs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var points []*Point
	for i := range 3 * maxWords {
		points = append(points, pointOf(random, map[string]float64{wordOf("id", fmt.Sprint(i)): 1, wordOf("color", "red"): 1}))
	}

	if got := fmt.Sprintf("%s", streamOf(1, points).Center(0, new(fv.Vector))); got != "[{color red}]" {
		t.Errorf("got %s", got)
	}
}
