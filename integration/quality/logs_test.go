package quality

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// basket is what a user took at one time.
type basket struct {
	User   string   `json:"user"`
	Items  []string `json:"items"`
	Tested bool     `json:"tested"`
}

// basketsOf groups records of user, item and time. It marks 1,500 or more evenly spaced baskets of the second half as tested.
func basketsOf(records [][]string) (log []basket) {
	for i, r := range records {
		if i == 0 || r[0] != records[i-1][0] || r[2] != records[i-1][2] {
			log = append(log, basket{User: r[0]})
		}
		last := &log[len(log)-1]
		last.Items = append(last.Items, r[1])
	}

	half := len(log) / 2
	for i := half; i < len(log); i++ {
		log[i].Tested = i%max(half/1500, 1) == 0
	}
	return log
}

// likedFilms returns the user, film and time of MovieLens' ratings with at least four stars, in the order of time.
func likedFilms(t *testing.T) (records [][]string) {
	for _, r := range tabletest.Records(t, "movielens") {
		if r[2] >= "4" {
			records = append(records, []string{r[0], r[1], r[3]})
		}
	}
	slices.SortStableFunc(records, func(a, b []string) int { return cmp.Or(len(a[2])-len(b[2]), cmp.Compare(a[2], b[2])) })
	return records
}

// The recommender reaches the best peer on logs in their real order.
func TestQualityOfRecommendationsOverTime(t *testing.T) {
	page := qualityPage(t)
	orders := basketsOf(tabletest.Log(t, "retail"))
	for _, c := range []struct {
		name    string
		log     []basket
		repeats bool
		peers   []float64 // as measureRecommenders has returned them
	}{
		{"MovieLens, four stars or more", basketsOf(likedFilms(t)), false, []float64{0.0275, 0.0379, 0.0459, 0.0395}},
		{"a shop's orders", orders, false, []float64{0.0605, 0.0569, 0.0767, 0.0639}},
		{"the same with `repeats`", orders, true, []float64{0.0937, 0.1330, 0.1899, 0.1725}},
	} {
		if python := os.Getenv("JUBATUS_IMPLICIT_PYTHON"); python != "" {
			c.peers = measureRecommenders(t, python, c.log, c.repeats)
		}

		method := "items"
		if c.repeats {
			method = "items_repeats"
		}
		got := replayBaskets(t, inProcess(t, "recommender", method), c.log, c.repeats)
		page.expect(c.name, append(c.peers, got)...)
		if best := slices.Max(c.peers); got < best {
			t.Errorf("%s: nDCG@10 is %.3f, and that of the best peer %.3f", c.name, got, best)
		}
	}
}

// replayBaskets learns a log, and returns the mean nDCG@10 for the tested baskets before they were learned.
func replayBaskets(t *testing.T, model *client.Client, log []basket, repeats bool) float64 {
	c := model.Recommender(modelName)

	var sum, tests float64
	excluded := map[[2]string]bool{}
	for _, b := range log {
		wanted := slices.DeleteFunc(slices.Clone(b.Items), func(item string) bool { return excluded[[2]string{b.User, item}] })
		if b.Tested && len(wanted) > 0 {
			list, err := c.RecommendFromID(t.Context(), b.User, 10)
			must(t, err)
			sum += ndcg(list, slices.Compact(slices.Sorted(slices.Values(wanted))))
			tests++
		}

		must(t, c.UpdateRow(t.Context(), b.User, client.Datum{"items": b.Items}))
		for _, item := range b.Items {
			excluded[[2]string{b.User, item}] = !repeats
		}
	}
	return sum / tests
}

// measureRecommenders returns the nDCG@10 of recent popularity, item-kNN, EASE and ALS.
func measureRecommenders(t *testing.T, python string, log []basket, repeats bool) []float64 {
	var input bytes.Buffer
	for _, b := range log {
		must(t, json.NewEncoder(&input).Encode(b))
	}

	cmd := exec.CommandContext(t.Context(), python, "recommenders.py")
	if repeats {
		cmd.Args = append(cmd.Args, "--repeats")
	}
	cmd.Stdin, cmd.Stderr = &input, os.Stderr
	out, err := cmd.Output()
	must(t, err)

	var of map[string]float64
	must(t, json.Unmarshal(out, &of))
	return []float64{of["popularity"], of["item-kNN"], of["EASE"], of["ALS"]}
}
