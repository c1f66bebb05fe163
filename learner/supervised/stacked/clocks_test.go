package stacked

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// addColumn adds a column to a payment of a shop.
type addColumn = func(d *datum.Datum, when time.Time, fraud int)

func shopWith(columns ...addColumn) *shop {
	s := newShop()
	s.addTo = func(d *datum.Datum, when time.Time, fraud int) {
		for _, add := range columns {
			add(d, when, fraud)
		}
	}
	return s
}

// ofDays returns a column of numbers that follow from the days since the shop has opened.
func ofDays(key string, number func(days float64) float64) addColumn {
	return func(d *datum.Datum, when time.Time, _ int) {
		d.AddNum(key, number(when.Sub(time.Date(2024, 3, 4, 0, 0, 0, 0, time.UTC)).Hours()/24))
	}
}

var (
	timeColumn = func(d *datum.Datum, when time.Time, _ int) { d.AddString("time", when.Format(time.DateTime)) }
	month      = func(d *datum.Datum, when time.Time, _ int) { d.AddString("month", when.Format("2006-01")+"-01") }
	serial     = ofDays("serial", func(days float64) float64 { return math.Round(300 * days) })
	countdown  = ofDays("countdown", func(days float64) float64 { return 1e6 - math.Round(300*days) })
	withGaps   = ofDays("gaps", func(days float64) float64 { return math.Round(900*days) + 500*math.Floor(days/3) })
	dayNumber  = ofDays("day", math.Floor)
	weekNumber = ofDays("week", func(days float64) float64 { return math.Floor(days / 7) })
	hourNumber = ofDays("hour", func(days float64) float64 { return math.Floor(24 * math.Mod(days, 1)) })
	season     = ofDays("season", func(days float64) float64 { return math.Sin(days) })
	millis     = ofDays("millis", func(days float64) float64 { return 1.7e12 + 864e5*days })
	unixLike   = ofDays("left", func(days float64) float64 { return math.MaxInt32 - math.Round(300*days) })
)

func expectHidden(t *testing.T, servers []*learner, want ...string) {
	t.Helper()
	for i, l := range servers {
		if got := l.ensemble.catalog.hiddenDates(); !slices.Equal(got, want) {
			t.Fatalf("server %d hides %q, want %q", i, got, want)
		}
	}
}

func TestClocksCannotStandForEarlyLabels(t *testing.T) {
	for name, c := range map[string]struct {
		columns []addColumn
		hidden  []string
		servers int
		loaded  bool // whether the servers start from a model file when the delays begin
	}{
		"serial number":   {[]addColumn{serial}, []string{"serial"}, 1, false},
		"three servers":   {[]addColumn{serial}, []string{"serial"}, 3, false},
		"model file":      {[]addColumn{serial}, []string{"serial"}, 1, true},
		"times in a file": {[]addColumn{timeColumn}, []string{"time"}, 1, true},
		"countdown":       {[]addColumn{countdown}, []string{"countdown"}, 1, false},
		"like Unix times": {[]addColumn{unixLike}, []string{"left"}, 1, false},
		"gaps":            {[]addColumn{withGaps}, []string{"gaps"}, 1, false},
		"day number":      {[]addColumn{dayNumber}, []string{"day"}, 1, false},
		"two units":       {[]addColumn{timeColumn, millis}, []string{"millis", "time"}, 1, false},
		"coarse clocks":   {[]addColumn{serial, weekNumber}, []string{"serial", "week"}, 1, false},
		"cycles stay":     {[]addColumn{serial, hourNumber, season}, []string{"serial"}, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			servers, s := cluster(t, Options{Linear: true}, c.servers), shopWith(c.columns...)
			s.run(servers, 12, [2]int{0, 0})
			expectHidden(t, servers)
			if c.loaded {
				servers[0] = servers[0].copied(false)
			}

			delays := [2]int{10, 0}
			s.run(servers, 9, delays)
			expectHidden(t, servers, c.hidden...) // before the first slow label
			s.run(servers, 2, delays)
			if risk := s.run(servers, 4, delays); risk > 0.15 {
				t.Errorf("the mean probability of a fraud is up to %.2f", risk)
			}
			expectHidden(t, servers, c.hidden...)
		})
	}
}

func TestMoreClocksThanAreWatched(t *testing.T) {
	var columns []addColumn
	var keys []string
	for i := range maxClocks + 2 {
		keys = append(keys, fmt.Sprint("counter", i))
		columns = append(columns, ofDays(keys[i], func(days float64) float64 { return float64(i+1) * days }))
	}
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(columns...)
	s.run(servers, 6, [2]int{0, 0})
	s.run(servers, 4, [2]int{6, 0})
	expectHidden(t, servers, keys...)
	if n := len(servers[0].dates.clocks); n != maxClocks {
		t.Errorf("%d clocks are watched", n)
	}
}

// The frauds come last, so there is no thin tail. A model file has the decision, and equal delays end it.
func TestSerialNumberIsHiddenAndShownAgain(t *testing.T) {
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(serial, weekNumber)
	s.run(servers, 18, [2]int{0, 5})
	expectHidden(t, servers, "serial", "week")

	servers[0] = servers[0].copied(false)
	for range 3 {
		s.run(servers, 1, [2]int{0, 5})
		expectHidden(t, servers, "serial", "week")
	}
	s.run(servers, 16, [2]int{0, 0})
	expectHidden(t, servers)
}

// A column of months cannot show a delay of days, so it must not overrule the times.
func TestMonthsFollowTheTimes(t *testing.T) {
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(timeColumn, month)
	s.today = 20
	s.run(servers, 14, [2]int{0, 0})
	s.run(servers, 12, [2]int{6, 0})
	l := servers[0]
	expectHidden(t, servers, "month", "time")

	riskIn := func(first string) float64 {
		d := new(datum.Datum)
		d.AddString("month", first)
		return l.risk(d)
	}
	if march, april := riskIn("2024-03-01"), riskIn("2024-04-01"); march != april {
		t.Errorf("the weekday of a month changes the answer from %v to %v", march, april)
	}
}

// Digits in a string are a category, too.
func TestHiddenDigitsHaveNoEffect(t *testing.T) {
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(func(d *datum.Datum, when time.Time, _ int) {
		d.AddString("day", fmt.Sprint(when.YearDay()))
	})
	s.run(servers, 12, [2]int{0, 0})
	s.run(servers, 6, [2]int{6, 0})
	expectHidden(t, servers, "day")

	riskOn := func(day string) float64 {
		d := new(datum.Datum)
		d.AddString("day", day)
		return servers[0].risk(d)
	}
	if early, late := riskOn("70"), riskOn("80"); early != late {
		t.Errorf("the day changes the answer from %v to %v", early, late)
	}
}

func TestHistoryDoesNotTellTheDate(t *testing.T) {
	card := func(d *datum.Datum, when time.Time, _ int) { d.AddString("card", fmt.Sprint("c", when.Minute()%3)) }
	servers, s := cluster(t, withHistory(Options{Linear: true}), 1), shopWith(serial, card)
	seen := func() (keys []string) {
		for _, n := range servers[0].scratch.features.numbers {
			keys = append(keys, n.Key.Name)
		}
		return keys
	}
	misleading := []string{"card@history$ratio:serial", "card@history$rate_3h:1"}

	s.run(servers, 8, [2]int{0, 0})
	for _, key := range misleading {
		if !slices.Contains(seen(), key) {
			t.Fatalf("with equal delays, the experts see only %q", seen())
		}
	}
	s.run(servers, 5, [2]int{6, 0})
	for _, key := range misleading {
		if slices.Contains(seen(), key) {
			t.Errorf("with early frauds, the experts see %s", key)
		}
	}
}

// With prompt labels, no relation between a rising column and the labels is mistaken for a delay.
func TestRealRelationsAreKept(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	related := func(key string, number func(days, fraud float64) float64) addColumn {
		return func(d *datum.Datum, when time.Time, fraud int) {
			ofDays(key, func(days float64) float64 { return number(days, float64(fraud)) })(d, when, fraud)
		}
	}
	ahead := related("price", func(days, fraud float64) float64 { return days + 5*fraud })
	for name, columns := range map[string][]addColumn{
		"frauds by new accounts": {related("account", func(days, fraud float64) float64 { return days * max(fraud, r.Float64()) })},
		"growth at two rates":    {related("price", func(days, fraud float64) float64 { return (10 + days) * (1 + 4*fraud) })},
		"a noisy trend":          {related("price", func(days, fraud float64) float64 { return days + fraud + r.NormFloat64() })},
		"beside times":           {ahead, timeColumn},
		"beside a serial number": {ahead, serial},
	} {
		t.Run(name, func(t *testing.T) {
			servers, s := cluster(t, Options{Linear: true}, 1), shopWith(columns...)
			for range 20 {
				s.run(servers, 1, [2]int{0, 0})
				expectHidden(t, servers)
			}
		})
	}
}

// Only the rows' order has made the column look like a clock.
func TestColumnReturnsIfItIsNoClock(t *testing.T) {
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(serial)
	s.run(servers, 6, [2]int{0, 0})
	s.run(servers, 4, [2]int{30, 0})
	expectHidden(t, servers, "serial")

	s.addTo = func(d *datum.Datum, _ time.Time, fraud int) {
		d.AddNum("serial", 1800*(float64(fraud)+s.random.Float64()))
	}
	s.run(servers, 12, [2]int{0, 0})
	expectHidden(t, servers)
}

// A model file has a hidden column, and its rows turn out to have no clock.
func TestLoadedColumnReturnsIfItIsNoClock(t *testing.T) {
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(serial)
	s.run(servers, 6, [2]int{0, 0})
	s.run(servers, 4, [2]int{30, 0})
	servers[0] = servers[0].copied(false)
	expectHidden(t, servers, "serial")

	s.addTo = func(d *datum.Datum, _ time.Time, _ int) { d.AddNum("serial", 1800*s.random.Float64()) }
	s.run(servers, 4, [2]int{0, 0})
	expectHidden(t, servers)
}

// A number of the year is constant until New Year's Day.
func TestColumnFollowsOnceItChanges(t *testing.T) {
	year := ofDays("year", func(days float64) float64 { return 2024 + math.Floor(days/11) })
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(timeColumn, year)
	s.run(servers, 6, [2]int{0, 0})
	s.run(servers, 4, [2]int{3, 0})
	expectHidden(t, servers, "time")
	s.run(servers, 7, [2]int{3, 0})
	expectHidden(t, servers, "time", "year")
}

// The sign-up is in milliseconds, and the delay of the labels is too short to explain its gap.
func TestClocksAreComparedInOneUnit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	joined := func(d *datum.Datum, when time.Time, fraud int) {
		d.AddString("joined", when.AddDate(0, 0, (fraud-1)*(20+r.IntN(200))).Format(time.DateTime))
	}
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(millis, joined)
	s.run(servers, 6, [2]int{0, 0})
	s.run(servers, 14, [2]int{3, 0})
	expectHidden(t, servers, "millis")
}

// A counter has begun to rise late, so it is no follower, and its gap is a far larger share of its span than that of the times.
func TestLateClockOverrulesNoCounter(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	restarted := ofDays("counter", func(days float64) float64 { return max(days-20, r.Float64()/100) })
	servers, s := cluster(t, Options{Linear: true}, 1), shopWith(timeColumn, restarted)
	s.run(servers, 27, [2]int{0, 0})
	s.run(servers, 10, [2]int{4, 0})
	expectHidden(t, servers, "counter", "time")
}

// In a few rows, a price can rise steadily and then jump.
func TestYoungColumnIsNoClockYet(t *testing.T) {
	l := newLearner(t, Options{Linear: true})
	learn := func(price, label int) {
		d := new(datum.Datum)
		d.AddNum("price", float64(price))
		l.learn(d, label)
	}
	for row := range 300 {
		learn(row, (row%10)/9)
	}
	for row := range 30 {
		learn(300+10*row, 1)
	}
	expectHidden(t, []*learner{l})
}

// Another server has hidden the dates. This one has compared too few rows for a verdict, all from before the delays.
func TestEarlierRowsDoNotShowDates(t *testing.T) {
	l, minute := newLearner(t, Options{Linear: true}), 0
	learn := func(rows int) {
		for range rows {
			l.learn(purchase(minute, 1, 1), minute%2)
			minute++
		}
	}
	learn(60)
	c := &l.ensemble.catalog
	l.dates.hide(c, c.numbers["time"], true)
	learn(40)
	expectHidden(t, []*learner{l}, "time")
	learn(40)
	expectHidden(t, []*learner{l})
}
