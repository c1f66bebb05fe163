package arrival

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The answers for the other flats stay good at every moment of an import.
func TestImportedSegments(t *testing.T) {
	need.CI(t)
	r := begin(t)
	for _, c := range []struct {
		least, most float64
		loaded      bool
	}{{142, 150, false}, {142, 150, true}, {400, 500, false}} {
		s := start(t, regression, recommended, 1)
		s.train(1000, generate(r, 4000, flats(30, 150)))
		if c.loaded {
			s.reload()
		}
		for call := range 10 {
			s.train(callRows, generate(r, callRows, flats(c.least, c.most)))
			s.expect(fmt.Sprintf("%+v, call %d", c, call), generate(r, 200, flats(30, 150)), 70)
		}
	}
}

// The import moves the scale of the targets little by little, and no mixed rows make up for that.
func TestImportShiftsTheScale(t *testing.T) {
	r, s := begin(t), start(t, regression, linear, 1)
	s.train(1000, generate(r, 1000, flats(30, 150)))
	test := generate(r, 200, flats(30, 150))

	const calls = 10
	mean := 0.0
	for range calls {
		s.train(callRows, generate(r, callRows, flats(142, 150)))
		mean += s.measure(test) / calls
	}
	s.expectError("during the import", mean, 35)
}

func TestShopsUploadInTurn(t *testing.T) {
	need.CI(t)
	r := begin(t)
	levels := []float64{100, 1000, 300, 5000}
	for _, n := range []int{1, 3} {
		s := start(t, regression, recommended, n)
		var usual []row
		for _, level := range append(levels, levels...) {
			shop := fmt.Sprint("shop", level)
			usual = append(usual, row{target: level, group: shop})
			s.train(callRows, generate(r, 1000, func(r *rand.Rand) row {
				x := r.NormFloat64()
				return row{target: level * (1 + 0.1*x + 0.03*r.NormFloat64()), group: shop, x: x}
			}))
		}
		s.expect(fmt.Sprint(n, " servers"), usual, 35)
	}
}

// Once a category has been the only one for 4,096 rows, the model follows its drift.
func TestEndlessUploadIsFollowed(t *testing.T) {
	r, s := begin(t), start(t, regression, linear, 1)
	rents := func(rise float64) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			area := 30 + 120*r.Float64()
			return row{target: 10*area + rise + 30*r.NormFloat64(), group: "only", x: area}
		}
	}
	s.train(1000, generate(r, 4000, flats(30, 150)))
	for call := range 70 {
		s.train(callRows, generate(r, callRows, rents(5*float64(call))))
	}
	s.expect("the latest rents", generate(r, 500, rents(350)), 60)
}

// follow returns the RMSE of the estimates for a series whose targets arrive at once, without the first 500 rows.
func (s *servers) follow(series []row) float64 {
	const unscored = 500
	squares := 0.0
	for i, r := range series {
		if i >= unscored {
			squares += math.Pow(s.estimate(r)-r.target, 2)
		}
		s.train(1, series[i:i+1])
	}
	return math.Sqrt(squares / float64(len(series)-unscored))
}

// drifting returns a time series whose level is a random walk. step returns its next level, and group the category of a row.
func drifting(n int, step func(level float64) float64, group func(i int) string) (series []row) {
	level := 0.0
	for i := range n {
		level = step(level)
		x := math.Sin(float64(i) / 100)
		series = append(series, row{target: 10 + level + x, group: group(i), x: x})
	}
	return series
}

// A season is a long run of one category. Rehearsals would bring earlier levels back.
func TestSeasonsAreNoUploads(t *testing.T) {
	r, s := begin(t), start(t, regression, recommended, 1)
	series := drifting(4000,
		func(level float64) float64 { return level + r.NormFloat64()/10 - level/300 },
		func(i int) string { return fmt.Sprint("season", i/500%4) })
	s.expectError("the series", s.follow(series), 0.3)
}

// The rising level moves the scale of the targets. A refit of the linear models would bring earlier levels back.
func TestRisingSeriesIsFollowed(t *testing.T) {
	r, s := begin(t), start(t, regression, linear, 1)
	series := drifting(3000,
		func(level float64) float64 { return level + r.NormFloat64()/10 + 0.01 },
		func(int) string { return "" })
	s.expectError("the series", s.follow(series), 0.7)
}

// sloped returns a source of rows from 20 groups, whose targets have a slope. None of the groups is frequent.
func sloped(firstGroup int, slope float64) func(*rand.Rand) row {
	return func(r *rand.Rand) row {
		x := r.NormFloat64()
		return row{target: 100 + slope*x + r.NormFloat64(), x: x, group: fmt.Sprint("g", firstGroup+r.IntN(20))}
	}
}

// The new groups have the usual targets, so they are no burst. Only their loss shows that the others need rehearsals.
func TestSurprisingGroupsKeepTheOthers(t *testing.T) {
	r, s := begin(t), start(t, regression, linear, 1)
	s.train(1000, generate(r, 3000, sloped(0, 10)))
	s.train(20, generate(r, 200, sloped(20, -10)))
	s.expect("the earlier groups", generate(r, 500, sloped(0, 10)), 12)
}

func TestContradictedTrendIsForgotten(t *testing.T) {
	r, s := begin(t), start(t, regression, linear, 1)
	s.train(1000, generate(r, 3000, sloped(0, 10)))
	s.train(20, generate(r, 600, sloped(0, -10)))
	s.expect("beyond the range", []row{{target: 40, x: 6, group: "g1"}}, 10)
}

// The stack has relied on experts that fit a line, which the new targets no longer follow. Not every sample misleads it.
func TestContradictedStackIsForgotten(t *testing.T) {
	begin(t)
	r, s := rand.New(rand.NewPCG(5, 1)), start(t, regression, recommended, 1)
	bent := func(r *rand.Rand) row {
		p := sloped(0, 10)(r)
		p.target = 100 + 10*math.Abs(p.x) + r.NormFloat64()
		return p
	}
	s.train(1000, generate(r, 3000, sloped(0, 10)))
	test := generate(r, 300, bent)
	s.train(20, generate(r, 400, bent))
	s.expect("400 rows after the change", test, 2.15)
}

// With full steps, the network forgets the small flats in about one table of ten. This is such a table.
func TestImportSortedByAnInput(t *testing.T) {
	need.CI(t)
	begin(t)
	r, s := rand.New(rand.NewPCG(1, 2)), start(t, regression, recommended, 1)
	s.train(callRows, sorted(generate(r, 4000, flats(30, 150)), byInput))
	s.expect("all flats", generate(r, 500, flats(30, 150)), 35)
}

// Only the network can learn the rents of the new district, and it needs full steps for that.
func TestNewGroupReachesTheNetwork(t *testing.T) {
	need.CI(t)
	r := begin(t)
	district := func(r *rand.Rand) row {
		flat := flats(30, 150)(r)
		flat.group = "new"
		flat.target = 900 + 300*math.Sin(flat.x/15)*math.Cos(flat.y/2) + 30*r.NormFloat64()
		return flat
	}
	for _, c := range []struct {
		size   int
		loaded bool
		limit  float64
	}{{10, false, 72}, {callRows, true, 100}} {
		s := start(t, regression, recommended, 1)
		s.train(1000, generate(r, 4000, flats(30, 150)))
		if c.loaded {
			s.reload()
		}
		s.train(c.size, generate(r, 1000, district))
		s.expect(fmt.Sprintf("%+v", c), generate(r, 1000, district), c.limit)
	}
}

// The districts differ too little for a burst of targets.
func TestGroupsInSingleCalls(t *testing.T) {
	need.CI(t)
	r := begin(t)
	for range 3 {
		s := start(t, regression, linear, 1)
		s.train(1, sorted(generate(r, 4000, flats(30, 150)), byGroup))
		s.expect("all districts", generate(r, 500, flats(30, 150)), 40)
	}
}

// Higher rents in one town, new or known, do not contradict those of the others, although none of its
// districts is frequent.
func TestManyGroupsAreNoContradiction(t *testing.T) {
	need.CI(t)
	r := begin(t)
	districts := func(first, n int, level float64) func(*rand.Rand) row {
		return func(r *rand.Rand) row {
			area := 30 + 120*r.Float64()
			return row{target: level*area + 30*r.NormFloat64(), group: fmt.Sprint("d", first+r.IntN(n)), x: area}
		}
	}
	for _, town := range []struct{ first, n int }{{45, 15}, {60, 40}, {60, 400}} {
		s := start(t, regression, recommended, 1)
		s.train(1000, generate(r, 4000, districts(0, 60, 10)))
		s.train(callRows, generate(r, 1000, districts(town.first, town.n, 20)))
		s.expect(fmt.Sprintf("%+v", town), generate(r, 500, districts(0, 45, 10)), 150) // the rents differ by about 900
	}
}

func TestChangedUnitsAndPrices(t *testing.T) {
	need.CI(t)
	r := begin(t)
	for _, factor := range []struct{ input, target float64 }{{100, 1}, {0.01, 1}, {2.2, 1}, {1, 100}, {1, 0.01}, {1, 1.2}} {
		changed := func(r *rand.Rand) row {
			flat := flats(30, 150)(r)
			flat.x *= factor.input
			flat.target *= factor.target
			return flat
		}
		s := start(t, regression, recommended, 1)
		s.train(1000, generate(r, 4000, flats(30, 150)))
		s.train(callRows, generate(r, 1500, changed))
		s.expect(fmt.Sprintf("%+v", factor), generate(r, 300, changed), 60*factor.target)
	}
}

func TestRareGroupOfLargeTargets(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, regression, recommended, 1)
	for _, share := range []float64{0, 0.02} {
		s.train(1000, generate(r, 8000, func(r *rand.Rand) row {
			order := row{target: 100 + 10*r.NormFloat64(), group: "retail", x: r.NormFloat64()}
			if r.Float64() < share {
				order.target *= 100
				order.group = "wholesale"
			}
			return order
		}))
	}
	s.expect("wholesale", []row{{target: 10000, group: "wholesale"}}, 1000)
	s.expect("retail", []row{{target: 100, group: "retail"}}, 40)
}

// line returns the rows of y = 2x, for x from 1 to n.
func line(n int) (rows []row) {
	for x := 1; x <= n; x++ {
		rows = append(rows, row{target: float64(2 * x), x: float64(x)})
	}
	return rows
}

func TestLineContinues(t *testing.T) {
	t.Parallel()
	for _, config := range []string{recommended, linear} {
		for _, c := range []struct{ servers, size int }{{1, 1}, {1, 100}, {3, 1}, {3, 100}} {
			s := start(t, regression, config, c.servers)
			s.train(c.size, line(100))
			s.learned(mixRows)
			s.reload()
			for _, x := range []float64{10, 50, 75, 150, 400} {
				s.expect(fmt.Sprintf("%+v at %v", c, x), []row{{target: 2 * x, x: x}}, 2+0.02*x)
			}
			for _, wild := range []float64{99999, 1e40, -1e9} {
				if got := s.estimate(row{x: wild}); got < 0 || got > 220 {
					t.Errorf("%+v: the estimate for %v is %v", c, wild, got)
				}
			}
		}
	}
}

// The trend knows nothing of the districts.
func TestGroupsContinueBeyondTheRange(t *testing.T) {
	need.CI(t)
	r, s := begin(t), start(t, regression, recommended, 1)
	s.train(1000, generate(r, 3000, flats(30, 150)))
	s.expect("larger flats", generate(r, 300, flats(200, 300)), 45)
}

func TestWildRowsLeaveTheTrend(t *testing.T) {
	begin(t)
	for _, at := range []int{0, 5, 250} {
		for _, wild := range []row{{target: 1e9, x: 5}, {target: 50, x: 1e9}} {
			s, rows := start(t, regression, recommended, 1), line(300)
			rows[at] = wild
			s.train(1, rows)
			s.expect(fmt.Sprintf("%+v at %d", wild, at), []row{{target: 200, x: 100}, {target: 1000, x: 500}}, 20)
		}
	}
}

func TestTrendIsExplained(t *testing.T) {
	for _, config := range []string{recommended, linear} {
		s := start(t, regression, config, 1)
		s.train(1, line(100))
		explanation := s.call(0, "explain", row{x: 300}.datum()).(list)
		parts, mean := explanation[1].(list), explanation[0].(float64)
		for _, part := range parts {
			mean -= part.(list)[1].(float64)
		}
		if parts[0].(list)[0] != "x@trend" || math.Abs(mean-101) > 10 {
			t.Errorf("%v leaves the mean %v, want about 101", explanation, mean)
		}
	}
}

// A mistyped input far beyond a long tail must not multiply the estimate, also after a MIX and in a model file.
func TestLongTailIsHardlyExtrapolated(t *testing.T) {
	need.CI(t)
	r := begin(t)
	for _, n := range []int{1, 3} {
		s := start(t, regression, recommended, n)
		largest := 0.0
		s.train(callRows, generate(r, 2000, func(r *rand.Rand) row {
			x := math.Exp(r.NormFloat64())
			largest = max(largest, x)
			return row{target: x + r.NormFloat64(), x: x}
		}))
		s.reload()
		s.expect(fmt.Sprint(n, " servers"), []row{{target: 1.2 * largest, x: 3 * largest}}, 0.3*largest)
	}
}
