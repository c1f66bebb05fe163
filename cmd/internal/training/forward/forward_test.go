package forward

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const day, year = 24 * 3600, 365 * 24 * 3600

// column returns 600 times. A key that begins with # is one of numbers.
func column(key string, time func(i int) int) Column {
	c := Column{Clock: Clock{Key: key, Unit: Dates}}
	if key[0] == '#' {
		c.Unit = UnitOfNumbers(key)
	}
	for i := range 600 {
		c.Times = append(c.Times, float64(time(i)))
	}
	return c
}

func TestEvents(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	rising := func(i int) int { return 50*year + i/5*day }
	falling := func(i int) int { return rising(-i) }
	grouped := func(i int) int { return rising(i % 100 * 5) }
	within := func(span int) func(int) int { return func(int) int { return r.IntN(span) } }
	cancelled := column("cancelled", rising)
	for i := range 300 {
		cancelled.Times[2*i] = math.NaN()
	}

	for i, test := range []struct {
		want    string
		columns []Column
	}{
		{"a", []Column{column("a", rising)}},
		{"a", []Column{column("a", falling)}},
		{"a", []Column{column("a", within(2*year))}},
		{"a", []Column{column("a", func(i int) int { return i % 100 * year })}},
		{"a", []Column{column("a", grouped), column("b", func(i int) int { return i / 100 })}},
		{"a", []Column{column("b", func(int) int { return 51*year + r.IntN(year) }), column("a", rising)}},
		{"a", []Column{column("dob", rising), column("a", within(year))}},
		{"", []Column{column("Date of Birth", within(2*year))}},
		{"", []Column{column("a", within(60*year))}},
		{"", []Column{column("member_since", within(2*year))}},
		{"signup", []Column{column("signup", rising)}},
		{"", []Column{cancelled}},
		{"", []Column{column("a", func(i int) int { return i / 300 })}},
		{"#year", []Column{column("#day", func(i int) int { return 3000 + i }), column("#year", func(i int) int { return 2000 + i%20 })}},
		{"", []Column{column("#Year_Built", within(100))}},
		{"", []Column{column("#season", func(i int) int { return i / 50 % 4 })}},
		{"#pan_day", []Column{column("#pan_day", func(i int) int { return i / 20 })}},
		{"#week", []Column{column("#week", func(i int) int { return i % 150 })}},
		{"", []Column{column("#month", func(i int) int { return i % 12 })}},
		{"", []Column{column("#day", func(i int) int { return i / 100 })}},
		{"", []Column{column("#years_of_service", rising)}},
	} {
		got := ""
		if best := Events(test.columns, nil); best >= 0 {
			got = test.columns[best].Key
		}
		if got != test.want {
			t.Errorf("case %d: the events are in %q, want %q", i, got, test.want)
		}
	}
}

func TestAnAttributeOfAnIDIsNoEvent(t *testing.T) {
	var cards []string
	for i := range 600 {
		cards = append(cards, fmt.Sprint(i%50))
	}
	issued, paid := column("a", func(i int) int { return i % 50 * day }), column("a", func(i int) int { return i * day })
	if Events([]Column{issued}, [][]string{cards}) != -1 || Events([]Column{paid}, [][]string{cards}) != 0 {
		t.Error("only times that vary for a card are those of its events")
	}
}

func TestLatestRows(t *testing.T) {
	for _, test := range []struct{ rows, perTime, before, tested int }{
		{49, 1, 49, 0},
		{50, 1, 30, 20},
		{1000, 7, 798, 202},     // whole days
		{900, 300, 600, 300},    // the last of three years
		{1000, 475, 800, 200},   // the last time has too few rows
		{1000, 500, 800, 200},   // half the table would be too much
		{9000, 1, 3600, 1800},   // half of the earlier rows come later
		{50000, 1, 20000, 5000}, // a sample
	} {
		times := make([]float64, test.rows)
		for i := range times {
			times[i] = float64((test.rows - 1 - i) / test.perTime)
		}
		o := DefaultTest(test.rows, "regression")
		o.Shuffle = true
		p := LatestRows(times, o)
		if p.Before != test.before || len(p.Tested) != test.tested {
			t.Errorf("%+v: %d rows are tested after %d", test, len(p.Tested), p.Before)
		}
		if !slices.Equal(slices.Sorted(slices.Values(p.Learned)), indexes(test.rows)) {
			t.Errorf("%+v: not every row is learned once", test)
		}

		learned, tested := Pick(times, p.Learned[:p.Before]), Pick(times, p.Tested)
		if test.tested > 0 && (slices.Max(learned) > tested[0] || !slices.IsSorted(tested)) {
			t.Errorf("%+v: a row of %v is learned before one of %v is tested", test, slices.Max(learned), tested[0])
		}
	}
}

func TestEqualTimesKeepTheOrderOfTheirEvents(t *testing.T) {
	for want, times := range map[string][]float64{"[4 3 2 1 0]": {3, 2, 2, 1, 1}, "[2 0 3 1 4]": {1, 2, math.NaN(), 1, 2}} {
		if got := fmt.Sprint(LatestRows(times, Options{}).Learned); got != want {
			t.Errorf("%v are learned as %s, want %s", times, got, want)
		}
	}
}

func TestPostpone(t *testing.T) {
	for _, test := range []struct {
		unit     Unit
		from, to any
	}{
		{Dates, "2026-01-30T09:00:00+09:00", "2026-02-02T09:00:00+09:00"},
		{Dates, 1.7e12, 1.7e12 + 3000*day},
		{Periods, 10.0, 10 + 3.2*day},
	} {
		var d datum.Datum
		if text, ok := test.from.(string); ok {
			d.AddString("at", text)
		} else {
			d.AddNum("at", test.from.(float64))
		}
		clock := Clock{Key: "at", Unit: test.unit}
		if err := d.Decode(new(mpack.NewReader(clock.Postpone(d.Append(nil), 3.2*day)))); err != nil {
			t.Fatal(err)
		}

		var got any
		if len(d.Strings) > 0 {
			got = string(d.Strings[0].Value)
		} else {
			got = d.Nums[0].Value
		}
		if got != test.to {
			t.Errorf("%v becomes %v, want %v", test.from, got, test.to)
		}
	}
}

func TestLabelsThatHaveChangedAreTested(t *testing.T) {
	for step, want := range map[int]int{1: 0, 10: 100} {
		var labels []string
		c := column("a", func(i int) int {
			labels = append(labels, fmt.Sprint(i >= 500))
			return min(i, 500) + step*max(i-500, 0) + 1e6*(i/599)
		})
		if got := earlyRows(indexes(600), c.Times, labels); got != want {
			t.Errorf("with steps of %d, %d rows are early, want %d", step, got, want)
		}
	}
}

func TestEarlyLabelsFollowTheNewestOtherRow(t *testing.T) {
	if got := fmt.Sprint(insertEarly([]int{2, 0, 1, 3, 4}, 2, []int{5, 6}, 4)); got != "[2 0 4 5 6 3 1]" {
		t.Errorf("the order is %s", got)
	}
}
