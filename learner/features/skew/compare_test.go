package skew_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/learner/features/skew"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestSkewIsNamed(t *testing.T) {
	m := trained(t, `"age": "number"`)
	for _, c := range []struct {
		change change
		cause  skew.Cause
		want   string
	}{
		{drop("seats"), skew.Missing, `^seats: 100% of the queries lack it, but 1,000 examples have it$`},
		{everyOther(drop("seats")), skew.Missing, `^seats: 50% of`},
		{rename("trip_meters", "distance"), skew.Missing, `^trip_meters: .* unknown key "distance"$`},
		{rename("coupon", "Coupon"), skew.Missing, `^coupon: .* unknown key "Coupon"$`},
		{set("trip_meters", "3 km"), skew.Kind, `^trip_meters: queries have strings such as "3 km", examples numbers$`},
		{set("age", "old"), skew.Kind, `^age: queries have values that the declaration drops, examples numbers$`},
		{set("at", "1/10/2024"), skew.Kind, `^at: queries have strings such as "1/10/2024", examples times$`},
		{set("at", "2024-01-10T15:00:00Z"), skew.Zone, `^at: queries have times at \+00:00, examples at -05:00`},
		{set("at", 1.7e9), skew.Zone, `^at: queries have times at \+00:00`},
		{scale("seats", 1000, 0), skew.Range, `^seats: queries have 1,000 to 4,000, examples 1 to 4$`},
		{everyOther(scale("seats", 1000, 0)), skew.Range, `^seats: queries have 1,000 to 4,000,`},
		{scale("trip_meters", 0.001, 0), skew.Range, `^trip_meters: queries have 0\.`},
		{scale("trip_meters", 3.28, 0), skew.Range, `^trip_meters: `},
		{scale("celsius", 1.8, 32), skew.Range, `^celsius: queries have 23`},
		{set("celsius", -999.0), skew.Range, `^celsius: queries have only -999,`},
		{set("hour", 0.0), skew.Constant, `^hour: queries have only 0, examples 0 to 23$`},
		{set("month", 0.0), skew.Constant, `^month: `},
		{set("age", 47.5), skew.Constant, `^age: `},
		{set("payment", "CRD"), skew.Unseen, `^payment: queries have unseen values such as "CRD", examples "card", "cash"$`},
		{set("payment", 1.0), skew.Unseen, `^payment: queries have unseen values such as "1",`},
		{func(i int, x row) { x["street"] = fmt.Sprint("S", i) }, skew.Unseen, `^street: queries have unseen values such as "S0", "S1", "S2",`},
	} {
		got := m.compare(c.change)
		if len(got) != 1 || got[0].Cause != c.cause || !regexp.MustCompile(c.want).MatchString(got[0].String()) {
			t.Errorf("got %#v, want %s with %s", got, c.cause, c.want)
		}
	}
}

func TestCorrectQueriesAreNoSkew(t *testing.T) {
	m := trained(t, "")
	for name, c := range map[string]change{
		"new ids":              unchanged,
		"an extra key":         set("trace", "abc"),
		"no optional key":      drop("coupon"),
		"the usual zero":       set("toll", 0.0),
		"the current month":    set("month", 7.0),
		"one category":         set("payment", "CASH"),
		"numbers as strings":   func(_ int, x row) { x["celsius"] = fmt.Sprint(x["celsius"]) },
		"longer trips":         scale("trip_meters", 1.5, 0),
		"a growing number":     func(i int, x row) { x["age"] = float64(100 + 2*i) },
		"daylight saving time": set("at", "2030-07-01T10:00:00-04:00"),
		"another spelling":     set("at", "2024/01/10 10:00"),
		"local times":          set("at", "2024-01-10 10:00"),
		"one customer's hour":  func(_ int, x row) { x["age"], x["hour"] = 30.0, 9.0 },
	} {
		if got := m.compare(c); got != nil {
			t.Errorf("%s: %v", name, got)
		}
	}

	zoned := trained(t, `"at": {"kind": "time", "zone": "America/New_York"}`)
	if got := zoned.compare(set("at", "2024-01-10T15:00:00Z")); got != nil {
		t.Errorf("a declared zone: %v", got)
	}
	if got := newModel(t, "").compare(unchanged); got != nil {
		t.Errorf("an untrained model: %v", got)
	}
}

func TestDatesThatWereLearnedAsStringsAreNoSkew(t *testing.T) {
	m := newModel(t, "")
	day := func(i int, x row) { x["day"] = fmt.Sprint("2024/01/", 10+i%5) }
	for i := range 1000 {
		x := m.ride()
		if day(i, x); i < 20 {
			x["day"] = "unknown"
		}
		m.train(x.encode())
	}
	if got := m.compare(day); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestFindingsAreBounded(t *testing.T) {
	m := newModel(t, "")
	wide := row{}
	for i := range 100 {
		wide[fmt.Sprint("x\n", i)] = 1.0
	}
	for range 100 {
		m.train(wide.encode())
	}

	got := m.compare(func(i int, x row) { x[fmt.Sprint(i)] = 1.0 })
	if len(got) != 32 || strings.Contains(got[0].String(), "\n") {
		t.Errorf("%d findings: %v", len(got), got)
	}
}

func FuzzCompare(f *testing.F) {
	m := trained(f, "")
	f.Add(m.ride().encode(), row{"seats": "\xff\n", "payment": 1e30, "at": 0.0}.encode())
	f.Fuzz(func(t *testing.T, a, b []byte) {
		m.t = t
		list := append(mpack.AppendArrayHeader(nil, 256), strings.Repeat(string(a)+string(b), 20)...)
		findings, err := m.Compare(list)
		if text := fmt.Sprint(findings); err != nil || !utf8.ValidString(text) || strings.Contains(text, "\n") {
			t.Errorf("%q, %v", text, err)
		}
	})
}
