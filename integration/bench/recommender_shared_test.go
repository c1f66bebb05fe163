package bench

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// basket is what a user took at one time.
type basket struct {
	user  string
	items []string
}

// shopOrders returns the first orders of a real shop.
func shopOrders(t testing.TB) (log []basket) {
	records := tabletest.Log(t, "retail") // user, item, time
	for i, r := range records {
		if i == 0 || r[0] != records[i-1][0] || r[2] != records[i-1][2] {
			log = append(log, basket{user: r[0]})
		}
		last := &log[len(log)-1]
		last.items = append(last.items, r[1])
	}
	return log[:2400]
}

// newsClicks simulates readers who prefer the latest articles.
func newsClicks(testing.TB) (log []basket) {
	const clicks, readers, clicksPerArticle, meanAge = 4000, 2000, 60, 6
	random := rand.New(rand.NewPCG(1, 1))
	for i := range clicks {
		article := i/clicksPerArticle - int(meanAge*random.ExpFloat64())
		log = append(log, basket{fmt.Sprint(random.IntN(readers)), []string{fmt.Sprint("article", article)}})
	}
	return log
}

// rankingGain learns a log, and returns the sum of the nDCG@10 for the baskets of its second half, each before it is learned.
// It calls before with the index of each basket.
func rankingGain(t testing.TB, addr, name string, log []basket, before func(int)) (sum float64) {
	c := goclient.Dial(addr)
	defer c.Close()
	model := c.Recommender(name)

	for i, b := range log {
		before(i)
		if i >= len(log)/2 {
			ranking, err := model.RecommendFromID(t.Context(), b.user, 10)
			if err != nil {
				t.Fatal(err)
			}
			sum += b.ndcg(ranking)
		}
		if err := model.UpdateRow(t.Context(), b.user, goclient.Datum{"items": b.items}); err != nil {
			t.Fatal(err)
		}
	}
	return sum
}

func (b basket) ndcg(ranking []goclient.RowScore) float64 {
	var got, most float64
	for place := range 10 {
		discount := 1 / math.Log2(float64(place+2))
		if place < len(ranking) && slices.Contains(b.items, ranking[place].ID) {
			got += discount
		}
		if place < len(b.items) {
			most += discount
		}
	}
	return got / most
}

// A hundred baskets come each second. One of three servers is killed, and misses a tenth of them.
func BenchmarkGoalRecommenderOverTime(b *testing.B) {
	for name, read := range map[string]func(testing.TB) []basket{"orders": shopOrders, "news": newsClicks} {
		b.Run(name, func(b *testing.B) {
			log := read(b)
			alone, g := startStarters(b, "recommender")
			g.Servers[2].Stop(b) // a server with a state directory takes its place
			addr := porttest.Addr(b)
			options := []string{"-n", g.Name, "-d", b.TempDir(), "--state", b.TempDir()}
			victim := g.Start(b, "jubarecommender", addr, options...)
			victim.Active(b)

			one := rankingGain(b, alone.Addr, "", log, func(int) {})
			pace := time.Tick(10 * time.Millisecond)
			three := rankingGain(b, g.Proxy.Addr, g.Name, log, func(i int) {
				<-pace
				switch i {
				case len(log) * 6 / 10:
					harness.Kill(b, victim.Program)
				case len(log) * 7 / 10:
					g.Start(b, "jubarecommender", addr, options...)
				}
			})
			goal.Share(b, "nDCG that three recommenders lose on "+name, 1-three/one, 0.05)
		})
	}
}
