package ratings

import (
	"context"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// HoldOut removes a random share of each user's items, always the same, and returns them. Each user
// keeps at least one.
func (s Set) HoldOut(share float64) Set {
	held, random := Set{}, rand.New(rand.NewPCG(1, 2))
	for _, user := range s.users() {
		items := slices.Sorted(maps.Keys(s[user]))
		random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
		for _, item := range items[:min(int(share*float64(len(items))+random.Float64()), len(items)-1)] {
			held.add(user, item, s[user][item])
			delete(s[user], item)
		}
	}
	return held
}

// Score is the mean nDCG@10 of a model and of the most frequent items.
type Score struct {
	Users      int     `json:"users"`
	NDCG       float64 `json:"ndcg_at_10"`
	Popularity float64 `json:"popularity_ndcg_at_10"`
}

const (
	top = 10
	// maxTested limits the users of a test, which are a random sample.
	maxTested = 5000
)

var errNoTest = errors.New("no user has a further item with a positive rating to test with")

// Test asks a recommender for the users' items. Their ratings are the gains. Items that the model
// knows a user to have do not count, because it never recommends them. step is called after each user.
func (s Set) Test(ctx context.Context, model client.Recommender, step func()) (score Score, err error) {
	users := s.users()
	rand.New(rand.NewPCG(3, 4)).Shuffle(len(users), func(i, j int) { users[i], users[j] = users[j], users[i] })
	for _, user := range users {
		own, err := model.DecodeRow(ctx, user)
		if err != nil {
			return score, err
		}
		gains := maps.Clone(s[user])
		if maps.DeleteFunc(gains, func(item string, gain float64) bool { return gain <= 0 || own[item] != nil }); len(gains) == 0 {
			continue
		}
		personal, err := model.RecommendFromID(ctx, user, top)
		if err != nil {
			return score, err
		}
		popular, err := model.RecommendFromDatumExcept(ctx, client.Datum{}, top, slices.Collect(maps.Keys(own))...)
		if err != nil {
			return score, err
		}
		score = Score{score.Users + 1, score.NDCG + ndcg(personal, gains), score.Popularity + ndcg(popular, gains)}
		if step(); score.Users == maxTested {
			break
		}
	}
	if score.Users == 0 {
		return score, errNoTest
	}
	return Score{score.Users, score.NDCG / float64(score.Users), score.Popularity / float64(score.Users)}, nil
}

// ndcg returns the normalized discounted cumulative gain of a ranking of up to top items.
func ndcg(ranking []client.RowScore, gains map[string]float64) float64 {
	got, most, sorted := 0.0, 0.0, slices.Sorted(maps.Values(gains))
	for i := range top {
		discount := math.Log2(float64(i + 2))
		if i < len(ranking) {
			got += gains[ranking[i].ID] / discount
		}
		if i < len(sorted) {
			most += sorted[len(sorted)-1-i] / discount
		}
	}
	return got / most
}
