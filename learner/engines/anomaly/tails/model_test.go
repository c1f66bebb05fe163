package tails

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// request is a made-up line of a log. Mail is slow and large, web is fast and small.
func request(r *rand.Rand) *datum.Datum {
	d := &datum.Datum{}
	service, time, size := "web", 10+r.NormFloat64(), 5+r.Float64()
	if r.IntN(2) == 0 {
		service, time, size = "mail", 100+r.NormFloat64(), 50+r.Float64()
	}
	d.AddString("service", service)
	d.AddString("status", []string{"ok", "ok", "ok", "missing"}[r.IntN(4)])
	d.AddNum("time", time)
	d.AddNum("size", size)
	return d
}

func status(m *Model) map[string]string {
	list := map[string]string{}
	m.Status(func(key, value string) { list[key] = value })
	return list
}

func TestAnomaliesOfData(t *testing.T) {
	m, s, r := New("node"), &Scratch{}, rand.New(rand.NewPCG(1, 2))
	high := 0
	for range 5000 {
		d := request(r)
		want := m.Score(d, start, s)
		got := m.Learn(d, start, s)
		if got != want {
			t.Fatalf("a datum scores %v, but it was %v before it was learned", got, want)
		}
		if got >= Alarm {
			high++
		}
	}
	if high > 15 {
		t.Errorf("%d of 5000 usual data are anomalies", high)
	}
	for _, c := range []struct {
		name   string
		least  float64
		change func(d *datum.Datum)
	}{
		{"a new value", 3, func(d *datum.Datum) { d.Strings[1].Value = []byte("broken") }},
		{"an extreme number", 3, func(d *datum.Datum) { d.Nums[1].Value = 1000 }},
		{"a combination", 1.5, func(d *datum.Datum) { d.Nums[0].Value, d.Nums[1].Value = 10, 50.5 }},
	} {
		d := request(r)
		c.change(d)
		if got := m.Score(d, start, s); got < c.least {
			t.Errorf("%s scores %v", c.name, got)
		}
	}
}

// Memory is limited, whatever clients send.
func TestLimits(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	m, s := New("node"), &Scratch{}
	big := &datum.Datum{}
	for i := range 3 * usualKeys / 2 {
		big.AddNum("number"+strconv.Itoa(i), 1)
		m.Learn(point("series"+strconv.Itoa(i), 1), start, s)
	}
	for i := range 30 {
		m.Learn(big, start, s)
		d := &datum.Datum{}
		for j := range 2000 {
			d.AddString("key", fmt.Sprint(i, j))
		}
		m.Learn(d, start, s)
	}
	for _, r := range m.sample.rows {
		if len(r.features) > maxFeatures {
			t.Fatalf("%d features", len(r.features))
		}
	}

	// Only the keys recur, so only their table grows beyond its usual size.
	got := fmt.Sprint(status(m))
	want := fmt.Sprint(map[string]string{"num_series": "10000", "num_keys": "15001", "num_values": "50000", "num_sampled": "60", "num_data": "60"})
	if got != want {
		t.Errorf("%s, want %s", got, want)
	}
	m.Clear()
	if got := m.Score(big, start, s); got != 0 || status(m)["num_keys"] != "0" {
		t.Errorf("after Clear a datum scores %v: %v", got, status(m))
	}
}

// Data without values and with repeated keys are data, too.
func TestUnusualData(t *testing.T) {
	m, s := New("node"), &Scratch{}
	twice := &datum.Datum{}
	for range 2 {
		twice.AddNum("x", 1)
		twice.AddString("x", "y")
	}
	binary := &datum.Datum{}
	binary.AddBinary("x", []byte{1})
	for i := range 1000 {
		for _, d := range []*datum.Datum{{}, twice, binary} {
			if got := m.Learn(d, start, s); got > 1 {
				t.Fatalf("round %d: %+v scores %v", i, d, got)
			}
		}
	}
}
