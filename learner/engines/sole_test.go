package engines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// sale is a row of a stream about houses. When the stream changes, prices rise, areas get another unit, or other
// districts appear.
type sale struct {
	number      int
	area, price float64
	district    string
	large       bool
}

type streamChange int

const (
	unchanged streamChange = iota
	higherPrices
	otherUnit
	otherDistricts
	streamChanges = iota - 1
)

func newSale(r *rand.Rand, number int, change streamChange) sale {
	area, district := 30+170*r.Float64(), r.IntN(5)
	if change == otherDistricts {
		area += 150
		district += 3
	}
	s := sale{number: number, area: area, district: fmt.Sprint("d", district)}
	s.price = 3000*area + 20000*float64(district) + 9000*r.NormFloat64()
	if change == higherPrices {
		s.price *= 1.6
	}
	s.large = s.price > 450_000
	if change == otherUnit {
		s.area *= 10.76
	}
	return s
}

func (s sale) datum() list {
	return list{list{list{"district", s.district}}, list{list{"area", s.area}}, list{}}
}

// caller calls one server, and returns the decoded result.
type caller func(method string, args ...goldentest.Value) goldentest.Value

// mixedEngine is how a stream of sales reaches the recommended method of an engine.
type mixedEngine struct {
	prepare func(caller) // makes the calls that go to all servers; may be nil
	learn   func(caller, sale)
	ask     func(caller, sale) goldentest.Value
	// loss is nil if a MIX must not change the answers by more than a hundredth.
	loss func(answer goldentest.Value, s sale) float64
}

func numberIn(datum goldentest.Value, key string) float64 {
	for _, pair := range datum.(list)[1].(list) {
		if pair.(list)[0] == key {
			return pair.(list)[1].(float64)
		}
	}
	return math.NaN()
}

// mixedEngines lacks graph and stat, whose recommended methods keep their data with its owners, and nearest_neighbor, whose
// servers only copy rows, and each scale these for an index of their own.
var mixedEngines = map[string]mixedEngine{
	"classifier": {
		learn: func(c caller, s sale) { c("train", list{list{fmt.Sprint(s.large), s.datum()}}) },
		ask:   func(c caller, s sale) goldentest.Value { return c("classify", list{s.datum()}).(list)[0] },
		loss: func(scores goldentest.Value, s sale) float64 {
			own, total := 0.0, 1e-300
			for _, pair := range scores.(list) {
				odds := math.Exp(pair.(list)[1].(float64))
				total += odds
				if pair.(list)[0] == fmt.Sprint(s.large) {
					own = odds
				}
			}
			return 1.1 - own/total // the constant keeps tiny errors from deciding
		},
	},
	"regression": {
		learn: func(c caller, s sale) { c("train", list{list{s.price, s.datum()}}) },
		ask:   func(c caller, s sale) goldentest.Value { return c("estimate", list{s.datum()}).(list)[0] },
		loss:  func(estimate goldentest.Value, s sale) float64 { return math.Abs(estimate.(float64) - s.price) },
	},
	"clustering": {
		learn: func(c caller, s sale) { c("push", list{list{fmt.Sprint(s.number), s.datum()}}) },
		ask:   func(c caller, s sale) goldentest.Value { return c("get_nearest_center", s.datum()) },
		loss:  func(center goldentest.Value, s sale) float64 { return math.Abs(numberIn(center, "area") - s.area) },
	},
	"anomaly": {
		learn: func(c caller, s sale) { c("add", s.datum()) },
		ask:   func(c caller, s sale) goldentest.Value { return c("calc_score", s.datum()) },
	},
	"bandit": {
		prepare: func(c caller) {
			c("register_arm", "0")
			c("register_arm", "1")
		},
		learn: func(c caller, s sale) {
			c("register_reward", fmt.Sprint(s.large), fmt.Sprint(s.number%2), s.price/1e6)
		},
		ask: func(c caller, s sale) goldentest.Value { return c("get_arm_info", fmt.Sprint(s.large)) },
	},
	"burst": {
		prepare: func(c caller) { c("add_keyword", list{"d4", 2.0, 1.0}) },
		learn: func(c caller, s sale) {
			c("add_documents", list{list{float64(s.number), s.district}})
		},
		ask: func(c caller, _ sale) goldentest.Value { return c("get_result", "d4") },
	},
	"recommender": {
		learn: func(c caller, s sale) { c("update_row", fmt.Sprint(s.number), s.basket("house", "garage")) },
		ask:   func(c caller, s sale) goldentest.Value { return c("recommend_from_datum", s.basket("house"), int64(1)) },
		loss: func(items goldentest.Value, s sale) float64 {
			if best := items.(list); len(best) > 0 && strings.HasSuffix(best[0].(list)[0].(string), "garage in "+s.district) {
				return 1
			}
			return 2
		},
	},
	"weight": {
		learn: func(c caller, s sale) { c("update", s.datum()) },
		ask:   func(c caller, s sale) goldentest.Value { return c("calc_weight", s.datum()) },
	},
}

// basket is what a buyer has bought in the district.
func (s sale) basket(things ...string) list {
	var bought list
	for _, thing := range things {
		bought = append(bought, list{"bought", thing + " in " + s.district})
	}
	return list{bought, list{}, list{}}
}

// soleLearner is a cluster of which only the first server learns.
type soleLearner struct {
	*testing.T
	mixedEngine
	cluster *goldentest.Cluster
	tests   []sale // like the latest rows
}

func (x *soleLearner) server(i int) caller {
	return func(method string, args ...goldentest.Value) goldentest.Value {
		x.Helper()
		result, err := x.cluster.Caller(i)(method, goldentest.Append(nil, list(args)))
		if err != nil {
			x.Fatalf("%s: %v", method, err)
		}
		return must(goldentest.Decode(result))
	}
}

func (x *soleLearner) answers(server int) (all list) {
	for _, s := range x.tests {
		all = append(all, x.ask(x.server(server), s))
	}
	return all
}

// expectNoWorse compares the present answers of the learning server with earlier ones.
func (x *soleLearner) expectNoWorse(when string, before list) {
	x.Helper()
	after := x.answers(0)
	if x.loss == nil {
		if err := goldentest.Compare(before, after, goldentest.AsIs, 0.01); err != nil {
			x.Errorf("%s, the answers have changed: %v", when, err)
		}
		return
	}

	var earlier, later float64
	for i, s := range x.tests {
		earlier += x.loss(before[i], s)
		later += x.loss(after[i], s)
	}
	const rounding = 1.05 // diffs have 8 significant bits
	if !(later <= rounding*earlier) {
		x.Errorf("%s, the loss has grown by the factor %.2f", when, later/earlier)
	}
}

// One server learns a stream that changes, with MIXes at random rows, during which further rows may arrive. No MIX
// makes its answers worse, and once the rows have stopped, the other server gives the same ones.
func TestMixWithOneContributor(t *testing.T) {
	need.Sequential(t)
	for typ, e := range mixedEngines {
		for seed := range need.Sample[uint64](streamChanges, 8*streamChanges) {
			t.Run(fmt.Sprint(typ, "/", seed), func(t *testing.T) {
				t.Parallel()
				factory, _ := engines.Lookup(typ)
				config, _ := docs.Starter(typ)
				x := &soleLearner{T: t, mixedEngine: e, cluster: goldentest.NewCluster(t, factory, typ, string(config), 2)}
				x.cluster.RingOrder = func(string) []int { return []int{0} }
				for i := 0; i < 2 && e.prepare != nil; i++ {
					e.prepare(x.server(i))
				}
				x.follow(rand.New(rand.NewPCG(seed, 1)), streamChange(1+seed%streamChanges))
			})
		}
	}
}

func (x *soleLearner) follow(r *rand.Rand, change streamChange) {
	changesAt := 300 + r.IntN(1200)
	end := changesAt + 100 + r.IntN(400)
	rows, present := 0, unchanged
	learn := func(n int) {
		for last := min(rows+n, end); rows < last; rows++ {
			if rows == changesAt {
				present = change
			}
			x.learn(x.server(0), newSale(r, rows, present))
		}
		x.tests = x.tests[:0]
		for range 50 {
			x.tests = append(x.tests, newSale(r, rows, present))
		}
	}

	var before list
	for rows < end {
		learn(20 + r.IntN(400))
		x.cluster.MixAround(func() {
			learn(r.IntN(2) * r.IntN(30))
			before = x.answers(0)
		})
		x.expectNoWorse(fmt.Sprintf("after %d rows, which change at %d", rows, changesAt), before)
	}

	before = x.answers(0)
	for range 5 {
		x.cluster.Mix()
	}
	x.expectNoWorse("at rest", before)
	if err := goldentest.Compare(x.answers(0), x.answers(1), goldentest.AsIs, 1e-6); err != nil {
		x.Errorf("the servers differ: %v", err)
	}
}
