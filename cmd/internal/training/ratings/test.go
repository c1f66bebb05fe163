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

// Score is the mean nDCG@10 of a model and of the popular items.
type Score struct {
	Users      int     `json:"users"`
	NDCG       float64 `json:"ndcg_at_10"`
	Popularity float64 `json:"popularity_ndcg_at_10"`
	Random     string  `json:"random_because,omitempty"` // why the test ratings are a random sample, or empty
}

const (
	top = 10
	// maxTested limits the users of a test, which are a random sample.
	maxTested = 5000
)

var errNoTest = errors.New("no user has a further item with a positive rating to test with")

// Test asks a recommender for the users' items. Their ratings are the gains. Items that the model
// knows a user to have count only if it recommends repeats. step is called after each user.
func (h Holdout) Test(ctx context.Context, model client.Recommender, repeats bool, step func()) (score Score, err error) {
	users := h.users()
	rand.New(rand.NewPCG(3, 4)).Shuffle(len(users), func(i, j int) { users[i], users[j] = users[j], users[i] })
	for _, user := range users {
		own, err := model.DecodeRow(ctx, user)
		if err != nil {
			return score, err
		}
		if repeats {
			clear(own)
		}
		gains := maps.Clone(h.Set[user])
		maps.DeleteFunc(gains, func(item string, gain float64) bool { return gain <= 0 || own[item] != nil })
		if len(gains) == 0 {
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
		score.Users++
		score.NDCG += ndcg(personal, gains)
		score.Popularity += ndcg(popular, gains)
		step()
		if score.Users == maxTested {
			break
		}
	}
	if score.Users == 0 {
		return score, errNoTest
	}
	return Score{score.Users, score.NDCG / float64(score.Users), score.Popularity / float64(score.Users), h.Random}, nil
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
