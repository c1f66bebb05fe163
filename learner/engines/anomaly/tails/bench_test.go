package tails

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

func benchmark(b *testing.B, learn bool, next func(r *rand.Rand) *datum.Datum) {
	m, s, r := New("node"), &Scratch{}, rand.New(rand.NewPCG(1, 2))
	data := make([]*datum.Datum, 5000)
	for i := range data {
		data[i] = next(r)
		m.Learn(data[i], minutes(i), s)
	}
	i := 0
	b.ReportAllocs()
	for b.Loop() {
		i = (i + 1) % len(data)
		if learn {
			m.Learn(data[i], minutes(i), s)
		} else {
			m.Score(data[i], minutes(i), s)
		}
	}
}

func numbers(n int) func(r *rand.Rand) *datum.Datum {
	return func(r *rand.Rand) *datum.Datum {
		d := &datum.Datum{}
		for i := range n {
			d.AddNum("number "+strconv.Itoa(i), r.NormFloat64())
		}
		return d
	}
}

func BenchmarkLearnPoint(b *testing.B)     { benchmark(b, true, numbers(1)) }
func BenchmarkScorePoint(b *testing.B)     { benchmark(b, false, numbers(1)) }
func BenchmarkLearnRequest(b *testing.B)   { benchmark(b, true, request) }
func BenchmarkLearn5Numbers(b *testing.B)  { benchmark(b, true, numbers(5)) }
func BenchmarkScore5Numbers(b *testing.B)  { benchmark(b, false, numbers(5)) }
func BenchmarkLearn64Numbers(b *testing.B) { benchmark(b, true, numbers(64)) }

// BenchmarkSensors learns correlated readings in edition 3, and reports the size of the model.
func BenchmarkSensors(b *testing.B) {
	for _, c := range []struct {
		name    string
		sensors int
		timed   bool
	}{{"1 with times", 1, true}, {"50", 50, false}, {"50 with times", 50, true}, {"1000", 1000, false}} {
		b.Run(c.name, func(b *testing.B) {
			m, r := third(b, "node"), seeded(1)
			d := numbers(c.sensors)(r)
			if c.timed {
				d.AddString("at", "")
			}

			for i := 0; b.Loop(); i++ {
				load := r.NormFloat64()
				for k := range d.Nums {
					d.Nums[k].Value = load + r.NormFloat64()/3
				}
				if c.timed {
					d.Strings[0].Value = []byte(minutes(i).Format(time.RFC3339))
				}
				if _, err := m.Learn(d, start, &m.s); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(len(m.Pack(nil))), "B/model")
		})
	}
}
