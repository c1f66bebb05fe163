package quality

import (
	"bytes"
	"crypto/md5"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// movieLens returns the stars by user and film.
func movieLens(t *testing.T) map[string]map[string]float64 {
	users := map[string]map[string]float64{}
	for _, r := range tabletest.Records(t, "movielens") {
		if users[r[0]] == nil {
			users[r[0]] = map[string]float64{}
		}
		users[r[0]][r[1]], _ = strconv.ParseFloat(r[2], 64)
	}
	return users
}

// recommenderOf returns the recommended method with the rows of users.
func recommenderOf(t *testing.T, rows map[string]client.Datum) client.Recommender {
	c := inProcess(t, "recommender", "items").Recommender("")
	for _, user := range slices.Sorted(maps.Keys(rows)) {
		if err := c.UpdateRow(t.Context(), user, rows[user]); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// A fifth of the films to which a user gave at least four stars are hidden, and should be recommended.
func TestQualityOfRecommendations(t *testing.T) {
	page := qualityPage(t)
	rows, hidden := map[string]client.Datum{}, map[string][]string{}
	for user, stars := range movieLens(t) {
		maps.DeleteFunc(stars, func(_ string, x float64) bool { return x < 4 })
		films := slices.SortedFunc(maps.Keys(stars), func(a, b string) int {
			x, y := md5.Sum([]byte(user+","+a)), md5.Sum([]byte(user+","+b))
			return bytes.Compare(x[:], y[:])
		})
		known := len(films) - len(films)/5
		rows[user] = (client.Datum{"films": films[:known]})
		if known < len(films) {
			hidden[user] = films[known:]
		}
	}
	c := recommenderOf(t, rows)
	frequent, err := c.RecommendFromID(t.Context(), "a new user", 2000)
	if err != nil {
		t.Fatal(err)
	}
	var popular, personal float64
	for user, wanted := range hidden {
		list, err := c.RecommendFromID(t.Context(), user, 10)
		if err != nil {
			t.Fatal(err)
		}
		personal += ndcg(list, wanted) / float64(len(hidden))
		list = slices.DeleteFunc(slices.Clone(frequent), func(x client.RowScore) bool { return slices.Contains(rows[user]["films"].([]string), x.ID) })
		popular += ndcg(list[:10], wanted) / float64(len(hidden))
	}
	page.expect("ten films for each user: nDCG, higher is better", popular, personal)
	if personal < 0.22 {
		t.Errorf("nDCG@10 is %.3f, want at least 0.22", personal)
	}
}

// ndcg returns the normalized discounted cumulative gain of a ranking.
func ndcg(ranking []client.RowScore, wanted []string) float64 {
	var got, most float64
	for i, x := range ranking {
		worth := 1 / math.Log2(float64(i+2))
		if i < len(wanted) {
			most += worth
		}
		if slices.Contains(wanted, x.ID) {
			got += worth
		}
	}
	return got / most
}

// A random fifth of all ratings is hidden. Where the recommender fills in none, the user's mean counts.
func TestQualityOfRatings(t *testing.T) {
	page := qualityPage(t)
	users, rows, r := movieLens(t), map[string]client.Datum{}, rand.New(rand.NewPCG(1, 2))
	means := map[string]float64{}
	for _, user := range slices.Sorted(maps.Keys(users)) {
		rows[user] = client.Datum{}
		for _, film := range slices.Sorted(maps.Keys(users[user])) {
			if r.IntN(5) > 0 {
				rows[user][film] = users[user][film]
				means[user] += users[user][film]
				delete(users[user], film)
			}
		}
		means[user] /= float64(len(rows[user]))
	}
	c := recommenderOf(t, rows)
	var n, plain, filled float64
	for user, hidden := range users {
		row, err := c.CompleteRowFromID(t.Context(), user)
		if err != nil {
			t.Fatal(err)
		}
		for film, stars := range hidden {
			expected, ok := row[film].(float64)
			if !ok {
				expected = means[user]
			}
			n, plain, filled = n+1, plain+math.Pow(stars-means[user], 2), filled+math.Pow(stars-expected, 2)
		}
	}
	page.expect("stars: RMSE, lower is better", math.Sqrt(plain/n), math.Sqrt(filled/n))
	if rmse := math.Sqrt(filled / n); rmse > 0.93 {
		t.Errorf("the RMSE is %.3f, want at most 0.93", rmse)
	}
}
