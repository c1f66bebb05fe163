package ratings

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// Set has ratings by user and item.
type Set map[string]map[string]float64

// SetOf returns the last rating for each user and item.
func SetOf(all []Rating) Set {
	s := Set{}
	for _, r := range all {
		if s[r.User] == nil {
			s[r.User] = map[string]float64{}
		}
		s[r.User][r.Item] = r.Value
	}
	return s
}

// users returns the users in the order of their names.
func (s Set) users() []string { return slices.Sorted(maps.Keys(s)) }

// Holdout has the ratings for a test.
type Holdout struct {
	Set
	// Log has the ratings that were taken from a log. The model learns them after the test.
	Log Log
	// Random says why the ratings are a random sample and not the last rows, or is empty.
	Random string
}

// HoldOut removes the last share of the ratings and returns them, or a random share if the last ones are
// unsuitable for a test. repeats is whether the model recommends items again.
func (l *Log) HoldOut(share float64, repeats bool) Holdout {
	if l.Unordered != "" {
		return l.holdOutRandom(share, "the rows are "+l.Unordered)
	}

	all := l.Ratings
	cut := len(all) - max(int(share*float64(len(all))), 1)
	for cut > 0 && l.together(all[cut-1], all[cut]) {
		cut--
	}

	learned, held := SetOf(all[:cut]), SetOf(all[cut:])
	testable := func(r Rating) bool {
		own := learned[r.User]
		knownUser := own != nil
		liked := held[r.User][r.Item] > 0
		recommendable := repeats || own[r.Item] == 0
		return knownUser && liked && recommendable
	}
	if !slices.ContainsFunc(all[cut:], testable) {
		return l.holdOutRandom(share, "the last rows have no further item of an earlier user")
	}

	l.Ratings = all[:cut]
	return Holdout{Set: held, Log: Log{Ratings: all[cut:]}}
}

// holdOutRandom removes and returns a random but reproducible share of each user's items. Each user keeps at least one.
func (l *Log) holdOutRandom(share float64, why string) Holdout {
	held, random := SetOf(l.Ratings), rand.New(rand.NewPCG(1, 2))
	for _, user := range held.users() {
		items := slices.Sorted(maps.Keys(held[user]))
		random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })

		hidden := min(int(share*float64(len(items))+random.Float64()), len(items)-1)
		for _, item := range items[hidden:] {
			delete(held[user], item)
		}
		if hidden == 0 {
			delete(held, user)
		}
	}

	h := Holdout{Set: held, Log: Log{Unordered: l.Unordered}, Random: why}
	l.Ratings = slices.DeleteFunc(l.Ratings, func(r Rating) bool {
		_, hidden := held[r.User][r.Item]
		if hidden {
			h.Log.Ratings = append(h.Log.Ratings, r)
		}
		return hidden
	})
	return h
}
