package stacked

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func withHistory(o Options) Options {
	o.Declarations = rows.NewSource(rows.Declarations{"card": {Key: "card", Kind: cell.Category, History: true}})
	return o
}

func purchase(minute int, card any, amount float64) *datum.Datum {
	d := new(datum.Datum)
	d.AddString("time", time.Date(2024, 3, 4, 0, minute, 0, 0, time.UTC).Format(time.DateTime))
	d.AddString("card", fmt.Sprint(card))
	d.AddNum("amount", amount)
	return d
}

// pastOf returns the numbers that a row has got.
func pastOf(row *rows.Row) map[string]float64 {
	past := map[string]float64{}
	for _, n := range row.Numbers {
		if name, ok := strings.CutPrefix(n.Key.Name, "card"+pastInfix); ok {
			past[name] = n.X
		}
	}
	return past
}

// stolenCards returns a source in which each card has its usual amount, and a fraud has five times that.
func stolenCards() source {
	r, minute := rand.New(rand.NewPCG(1, 1)), 0
	return func() (*datum.Datum, int) {
		card, fraud := r.IntN(300), r.IntN(20)/19
		minute++
		return purchase(minute, card, math.Exp(float64(card%7))*(0.5+r.Float64())*float64(1+4*fraud)), fraud
	}
}

func TestHistoryFindsStolenCards(t *testing.T) {
	loss := func(o Options, size int) float64 {
		servers, next := cluster(t, o, size), stolenCards()
		for range 10 {
			for _, l := range servers {
				l.learnFrom(next, 600/size)
			}
			if size > 1 {
				mix(servers)
			}
		}
		return servers[0].copied(false).meanLoss(next)
	}
	without := loss(Options{Linear: true}, 1)
	for _, size := range []int{1, 3} {
		if with := loss(withHistory(Options{Linear: true}), size); with > without/2 {
			t.Errorf("%d nodes have the loss %.4f with a history, and one has %.4f without", size, with, without)
		}
	}
}

func TestHistoryFollowsTheLevelOfAnID(t *testing.T) {
	loss := func(o Options) float64 {
		l, r, sum := newLearner(t, o), rand.New(rand.NewPCG(1, 1)), 0.0
		var levels [200]float64
		for minute := range 8000 {
			card := r.IntN(len(levels))
			levels[card] += 100 * r.NormFloat64()
			d := purchase(10*minute, card, 1)
			if minute > 4000 {
				sum += l.loss(d, int(levels[card]))
			}
			l.learn(d, int(levels[card]))
		}
		return sum
	}
	o := Options{Linear: true, Regression: true}
	if with, without := loss(withHistory(o)), loss(o); with > without/2 {
		t.Errorf("the loss is %.3g with a history, and %.3g without", with, without)
	}
}

func TestNoPastHasItsOwnOrALaterLabel(t *testing.T) {
	l := newLearner(t, withHistory(Options{Linear: true}))
	l.learnFrom(stolenCards(), 500)
	l.learn(purchase(501, "new", 10), 0)
	expectClean := func(when string, row *rows.Row) {
		t.Helper()
		past := pastOf(row)
		if rate, has := past["rate_480d:1"]; !has || rate != 0 || past["count_30d"] > math.Ln2 {
			t.Errorf("%s, the past is %v", when, past)
		}
	}

	waiting := purchase(502, "new", 11)
	memo, err := l.Predict(l.read(waiting), &l.scratch)
	l.check(err)
	fraud := purchase(503, "new", 12)
	l.rehearsal.reservoir = reservoir{}
	l.learn(fraud, 1)
	expectClean("in the example", &l.row)

	kept := l.rehearsal.reservoir.rows[len(l.rehearsal.reservoir.rows)-1]
	if !l.rehearsal.reread(&l.ensemble, kept.datum, nil) || !bytes.HasPrefix(kept.datum, fraud.Append(nil)) {
		t.Fatal("the example is not kept")
	}
	expectClean("in a rehearsal", &l.rehearsal.row)

	l.read(waiting).Memo = memo
	l.check(l.Begin(&l.row, &l.scratch, false))
	expectClean("in a late label", &l.row)

	l.learn(fraud, 1)
	if past := pastOf(&l.row); len(past) > 0 {
		t.Errorf("learned again, the example has the past %v", past)
	}
	l.check(l.Ask(l.read(waiting), &l.scratch))
	if rate := pastOf(&l.row)["rate_480d:1"]; math.Abs(rate-0.5) > 0.01 {
		t.Errorf("a query has the rate %v, want one fraud in two examples", rate)
	}
}

func TestPastIsExplainedButIsNoColumn(t *testing.T) {
	l := newLearner(t, withHistory(Options{}))
	l.learnFrom(stolenCards(), 3000)
	reasons, err := l.Explain(l.read(purchase(3001, 7, 6)), &l.scratch)
	l.check(err)
	list := reasons.Of(l.Find([]byte("1")), l.Find([]byte("0")))
	if list[0].Key != "card@history$ratio:amount" || list[0].Value <= 0 {
		t.Errorf("the reasons are %v", list)
	}
	if slices.ContainsFunc(list, func(f evaluation.Feature) bool { return strings.Count(f.Key, "@") > 1 && isPast(f.Key) }) {
		t.Errorf("a number of the past has several parts: %v", list)
	}

	if answer := l.AppendMedians(l.AppendColumns(nil)); bytes.Contains(answer, []byte(pastInfix)) {
		t.Errorf("get_columns or get_example has %q", answer)
	}
}

func TestHistoryStaysWithinTheLimit(t *testing.T) {
	const limit = 2 << 20
	l := newLearner(t, withHistory(Options{Linear: true}))
	for minute := range 20000 {
		l.read(purchase(minute, minute, float64(minute%10))).Limit = limit
		l.check(l.Begin(&l.row, &l.scratch, false))
		l.counts["0"]++
		l.LearnLabel(&l.row, &l.scratch, []byte("0"))
	}
	if size := len(l.Pack(nil)); size > limit/2 || l.past.Evicted() == 0 {
		t.Errorf("the model has %d bytes, and has dropped %v histories", size, l.past.Evicted())
	}
}

func TestTimeOfTheEvent(t *testing.T) {
	l, r := newLearner(t, Options{Linear: true}), rand.New(rand.NewPCG(1, 1))
	var now time.Time
	for minute := range 100 {
		now = time.Date(2024, 3, 4, 0, minute, 0, 0, time.UTC)
		d := new(datum.Datum)
		d.AddNum("paid", float64(now.UnixMilli()))
		d.AddString("born", now.AddDate(-20-r.IntN(50), 0, 0).Format(time.DateOnly))
		d.AddString("expires", now.AddDate(0, r.IntN(48), 0).Format(time.DateOnly))
		d.AddString("release", "2030-01-01")
		l.learn(d, 0)
	}
	if got, _ := l.ensemble.catalog.eventTime(&l.row); got != float64(now.Unix()) {
		t.Errorf("the event is at %v, want %v", time.Unix(int64(got), 0).UTC(), now)
	}
}
