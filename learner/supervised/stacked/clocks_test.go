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
