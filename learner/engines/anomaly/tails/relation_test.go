package tails

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// alarmsIn learns the data with the numbers from one to before another, and counts the alarms.
func (m *tested) alarmsIn(from, to int, data func(i int) *datum.Datum) (n int) {
	for i := from; i < to; i++ {
		score, err := m.Learn(data(i), m.now, &m.s)
		if err != nil {
			m.t.Fatal(err)
		}
		if score >= Alarm {
			n++
		}
	}
	return n
}

// reloaded returns a detector with the saved model of another.
func (m *tested) reloaded() *tested {
	loaded := third(m.t, "node")
	if err := loaded.load(m.Pack(nil), engine.FromFile); err != nil {
		m.t.Fatal(err)
	}
	return loaded
}

func stamp(i int) string { return minutes(i).Format(time.RFC3339) }

// motor returns a reading whose current follows its load. An error moves it toward its mean, so that only the relation shows that.
func motor(r *rand.Rand, off float64) *datum.Datum {
	load := r.NormFloat64()
	return of("load", 40+8*load, "current", 10+2*load+r.NormFloat64()/20-math.Copysign(off, load), "room", 20+r.NormFloat64())
}

func TestBrokenRelations(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	const learned = 4000
	for name, change := range map[string]func(d *datum.Datum, i int, r *rand.Rand){
		"plain":      func(*datum.Datum, int, *rand.Rand) {},
		"times":      func(d *datum.Datum, i int, _ *rand.Rand) { d.AddString("at", stamp(i)) },
		"constant":   func(d *datum.Datum, _ int, _ *rand.Rand) { d.AddNum("version", 7) },
		"duplicate":  func(d *datum.Datum, _ int, _ *rand.Rand) { d.AddNum("copy", d.Nums[0].Value) },
		"long tail":  func(d *datum.Datum, _ int, r *rand.Rand) { d.AddNum("wait", math.Exp(2*r.NormFloat64())) },
		"counter":    func(d *datum.Datum, i int, _ *rand.Rand) { d.AddNum("uptime", float64(i)) },
		"category":   func(d *datum.Datum, _ int, r *rand.Rand) { d.AddString("shift", fmt.Sprint("s", r.IntN(8))) },
		"huge level": func(d *datum.Datum, _ int, _ *rand.Rand) { d.Nums[0].Value += 1e12 },
		"two counters": func(d *datum.Datum, i int, r *rand.Rand) {
			d.AddNum("uptime", float64(i))
			d.AddNum("energy", 3*float64(i)+r.Float64())
		},
		"sparse counts": func(d *datum.Datum, _ int, r *rand.Rand) {
			for k := range 5 {
				d.AddNum(fmt.Sprint("errors", k), math.Floor(r.ExpFloat64()/float64(1+k)))
			}
		},
		"many sensors": func(d *datum.Datum, _ int, r *rand.Rand) { d.Nums = append(d.Nums, numbers(30)(r).Nums...) },
		"missing": func(d *datum.Datum, i int, r *rand.Rand) {
			if k := r.IntN(6); k == 2 || k < 2 && i < learned {
				d.Nums = append(d.Nums[:k], d.Nums[k+1:]...)
			}
		},
		"late column": func(d *datum.Datum, i int, _ *rand.Rand) {
			if i < learned/2 {
				d.Nums = d.Nums[1:]
			}
		},
		"lost column": func(d *datum.Datum, i int, _ *rand.Rand) {
			if i > learned/2 {
				d.Nums = d.Nums[:2]
			}
		},
		"glitches": func(d *datum.Datum, i int, _ *rand.Rand) {
			d.Nums[1].Value += map[int]float64{0: 1e9, 30: 40, 150: -9999, 900: 1e30}[i]
		},
		"machines": func(d *datum.Datum, i int, _ *rand.Rand) {
			d.AddString("machine", fmt.Sprint("m", i%4))
			d.Nums[1].Value *= 1 + float64(i%4)/5
		},
		"modes": func(d *datum.Datum, i int, _ *rand.Rand) {
			d.Nums[0].Value += 80 * float64(i/150%2)
			d.Nums[1].Value += 20 * float64(i/150%2)
		},
	} {
		m, r := third(t, "node"), seeded(1)
		reading := func(i int, off float64) *datum.Datum {
			d := motor(r, off)
			change(d, i, r)
			return d
		}
		healthy := func(i int) *datum.Datum { return reading(i, 0) }

		m.alarmsIn(0, 1000, healthy)
		wrong := m.alarmsIn(1000, learned, healthy)
		m = m.reloaded()
		found := 0
		for i := range 30 {
			if m.score(reading(learned+i, 1.5)) >= Alarm {
				found++
			}
			m.add(healthy(learned + i))
		}
		if wrong > 9 || found < 28 {
			t.Errorf("%s: %d false alarms in 3,000 rows, and %d of 30 faults are found", name, wrong, found)
		}
	}
}

// A nightly job in one column does not hide a fault in the others.
func TestRelationsDuringExpectedPeaks(t *testing.T) {
	const perDay, job = 288, 70
	m, r := third(t, "node"), seeded(1)
	reading := func(i int, off float64) *datum.Datum {
		disk := r.NormFloat64()
		if i%perDay == job {
			disk += 80
		}
		d := motor(r, off)
		d.AddString("at", stamp(i))
		d.AddNum("disk", disk)
		return d
	}

	const last = 5*perDay + job
	m.alarmsIn(0, last, func(i int) *datum.Datum { return reading(i, 0) })
	if healthy, faulty := m.score(reading(last, 0)), m.score(reading(last, 1.5)); healthy >= subdued || faulty < Alarm {
		t.Errorf("during the job, a healthy row scores %.1f, and a faulty one %.1f", healthy, faulty)
	}
}

// Servers learn a relation together, also one that has seen no row, and agree after a MIX.
func TestRelationsInMix(t *testing.T) {
	nodes, r := []*tested{third(t, "a"), third(t, "b"), third(t, "idle")}, seeded(1)
	for i := range 1200 {
		nodes[i%2].add(motor(r, 0))
		if i%100 == 99 {
			mix(t, nodes...)
		}
	}

	fault := motor(r, 1.5)
	for i, m := range nodes {
		rows := rowsSeen(m.relations.parts(m.s.id(allRows)))
		if got, want := m.score(fault), nodes[0].score(fault); got != want || got < Alarm || rows != 1200-2*warmUp {
			t.Errorf("node %d has %v rows and the score %v, and the first node %v", i, rows, got, want)
		}
	}
}

func TestRelationsAreLimited(t *testing.T) {
	need.Sequential(t)
	m, r := third(t, "node"), seeded(1)
	m.alarmsIn(0, 4000, func(i int) *datum.Datum { return of("host", fmt.Sprint("h", i/40), "a", r.Float64(), "b", r.Float64()) })
	if n := len(m.relations.IDs()); n != maxRelations || len(m.relations.parts(m.s.id(allRows))[2].rows) != relationRows {
		t.Errorf("there are %d relations, or that of all rows has another size", n)
	}

	m.Clear()
	if got, want := string(m.Pack(nil)), string(third(t, "node").Pack(nil)); got != want {
		t.Errorf("after Clear, the model is %x", got)
	}
}

// Whatever a server or a file sends in edition 3, the detector stays usable.
func FuzzSupplement(f *testing.F) {
	teach := func(m *tested, n int) *tested {
		r := seeded(1)
		m.alarmsIn(0, n, func(i int) *datum.Datum {
			return of("at", stamp(i), "a", r.Float64()+float64(i%50/49*100), "b", r.Float64(), "line", fmt.Sprint("job ", i, " is done"))
		})
		return m
	}
	seed := teach(third(f, "node"), 130)
	f.Add(-1, seed.Pack(nil))
	for i, part := range seed.supplement.mixables() {
		f.Add(i, part.Diff(nil))
	}

	f.Fuzz(func(t *testing.T, part int, b []byte) {
		m := teach(third(t, "node"), warmUp)
		before := string(m.Pack(nil))
		var err error
		if parts := m.supplement.mixables(); part >= 0 && part < len(parts) {
			_, err = parts[part].Put(new(mpack.NewReader(b)))
		} else {
			err = m.load(b, engine.FromFile)
		}
		if err != nil && string(m.Pack(nil)) != before {
			t.Fatal("input that is not valid has changed the model")
		}
		teach(m, 40).reloaded()
	})
}
