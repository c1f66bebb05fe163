package classifier

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func (b *bare) classify(t testing.TB, d document) []byte {
	t.Helper()
	in := datum.Datum{Strings: []datum.Pair{{Key: []byte("message"), Value: d.text}}}
	if err := b.do(b.handlers["classify"], service.Analysis, in.Append(mpack.AppendArrayHeader(nil, 1)), 1); err != nil {
		t.Fatal(err)
	}
	return b.call.Out
}

func (b *bare) learn(t testing.TB, d document) {
	t.Helper()
	b.train(t, d.label, &datum.Datum{Strings: []datum.Pair{{Key: []byte("message"), Value: d.text}}})
}

// Three servers learn a third of 20 Newsgroups each. One that learns everything
// has 0.861 in edition 1 and 0.873 in edition 2; they lose less than a point.
func TestAdaptiveNewsgroups(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	t.Run("edition 1", func(t *testing.T) { sharedNewsgroups(t, `{"method":"adaptive"}`, 0.851) })
	t.Run("edition 2", func(t *testing.T) { sharedNewsgroups(t, `{"edition":2,"method":"adaptive"}`, 0.863) })
}

func sharedNewsgroups(t *testing.T, config string, want float64) {
	train, test := newsgroups(t)
	var servers []engine.Engine
	var calls []*bare
	for range 3 {
		e := build(t, config, true)
		servers, calls = append(servers, e), append(calls, newBare(e))
	}
	for i, d := range train {
		calls[i%3].learn(t, d)
		if i%6000 == 5999 {
			mix(t, servers)
		}
	}
	mix(t, servers)
	right := 0
	for i, d := range test {
		if top(t, calls[i%3].classify(t, d)) == d.label {
			right++
		}
	}
	accuracy := float64(right) / float64(len(test))
	t.Logf("%.4f right", accuracy)
	if accuracy < want {
		t.Errorf("%.4f right, want %v", accuracy, want)
	}
}

// On a table with missing values, of which one server never sees a column, three servers lose
// less than a point.
func TestAdaptiveTableShared(t *testing.T) {
	accuracy := func(n int) float64 {
		r := rand.New(rand.NewPCG(1, 2))
		var servers []engine.Engine
		var calls []*bare
		for range n {
			e := build(t, `{"edition":2,"method":"adaptive"}`, true)
			servers, calls = append(servers, e), append(calls, newBare(e))
		}
		const learned, tested = 6000, 3000
		right := 0
		for i := range learned + tested {
			temp, age, shop, missing := r.NormFloat64(), r.NormFloat64(), r.IntN(3), r.IntN(7) == 0
			label := fmt.Sprint(temp+age/2+float64(shop-1)+0.3*r.NormFloat64() > 0)
			var d datum.Datum
			d.AddString("shop", "abc"[shop:shop+1])
			if !missing {
				d.AddNum("temp", 37.5+temp)
			}
			if i%3 > 0 {
				d.AddNum("age", 40+10*age)
			}
			if c := calls[i%n]; i < learned {
				c.train(t, label, &d)
				if i%1000 == 999 {
					mix(t, servers)
				}
			} else if err := c.do(c.handlers["classify"], service.Analysis, d.Append(mpack.AppendArrayHeader(nil, 1)), 1); err != nil {
				t.Fatal(err)
			} else if top(t, c.call.Out) == label {
				right++
			}
		}
		return float64(right) / tested
	}
	one, three := accuracy(1), accuracy(3)
	t.Logf("one server: %.4f, three: %.4f", one, three)
	if one < 0.85 || three < one-0.01 {
		t.Error("the accuracy is too low")
	}
}

func BenchmarkAdaptiveNewsgroups(b *testing.B) {
	for _, edition := range []string{"1", "2"} {
		b.Run("edition="+edition, func(b *testing.B) { benchmarkNewsgroups(b, `{"edition":`+edition+`,"method":"adaptive"}`) })
	}
}
