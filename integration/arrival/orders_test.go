package arrival

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

var seeds = flag.Uint64("seeds", 1, "the number of tables of each kind in TestOrders")

const callRows, dayRows = 100, 1000

func byOutcome(a, b row) int {
	return cmp.Or(cmp.Compare(a.label, b.label), cmp.Compare(a.target, b.target))
}
func byGroup(a, b row) int { return cmp.Compare(a.group, b.group) }
func byInput(a, b row) int { return cmp.Compare(a.x, b.x) }

func sorted(rows []row, compare func(a, b row) int) []row {
	return slices.SortedStableFunc(slices.Values(rows), compare)
}

// orders has ways to send shuffled rows, by their names in docs/quality.md.
var orders = map[string]func(s *servers, rows []row){
	"each 1,000 rows by label or target": func(s *servers, rows []row) {
		for day := range slices.Chunk(rows, dayRows) {
			s.train(callRows, sorted(day, byOutcome))
		}
	},
	"shuffled":    func(s *servers, rows []row) { s.train(callRows, rows) },
	"by group":    func(s *servers, rows []row) { s.train(callRows, sorted(rows, byGroup)) },
	"by an input": func(s *servers, rows []row) { s.train(callRows, sorted(rows, byInput)) },
	"labels 200 rows late": func(s *servers, rows []row) {
		var waiting []func()
		for _, r := range rows {
			waiting = append(waiting, s.predict(r))
			if len(waiting) > 200 {
				waiting[0]()
				waiting = waiting[1:]
			}
		}
		for _, label := range waiting {
			label()
		}
	},
	"late labels, each 1,000 by label or target": func(s *servers, rows []row) {
		for day := range slices.Chunk(rows, dayRows) {
			var waiting []func()
			for _, r := range sorted(day, byOutcome) {
				waiting = append(waiting, s.predict(r))
			}
			for _, label := range waiting {
				label()
			}
		}
	},
}

// bounds returns those of an order in docs/quality.md: points of a classifier's error, and percent of a regression's.
func bounds(t *testing.T, order string) (points, percent float64) {
	page, err := os.ReadFile("../../docs/quality.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "\n| "+order+" | ")
	if _, err := fmt.Sscanf(rest, "%g points | %g %%", &points, &percent); err != nil {
		t.Errorf("docs/quality.md has no bounds for the order %q: %v", order, err)
	}
	return points, percent
}

// In any order, and on one server or three, the same rows give about the model that they give shuffled on one.
func TestOrders(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for seed := range *seeds {
		for typ, source := range sources {
			t.Run(fmt.Sprint(typ, "/", seed), func(t *testing.T) {
				begin(t)
				r := rand.New(rand.NewPCG(seed, 2))
				compareOrders(t, typ, generate(r, 4000, source), generate(r, 2000, source))
			})
		}
	}
}

func compareOrders(t *testing.T, typ string, rows, test []row) {
	shuffled := start(t, typ, recommended, 1)
	shuffled.train(callRows, rows)
	best := shuffled.measure(test)
	for order, send := range orders {
		points, percent := bounds(t, order)
		for _, n := range []int{1, 3} {
			s := start(t, typ, recommended, n)
			send(s, rows)
			extra, bound := 100*(s.measure(test)-best), points
			if typ == regression {
				extra, bound = extra/best, percent
			}
			t.Logf("%s, %s, %d servers: %.1f", typ, order, n, extra)
			if extra > bound {
				t.Errorf("%s, %d servers: the extra error is %.1f, want at most %v", order, n, extra, bound)
			}
		}
	}
}
