package classifier

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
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
// has 0.861 (see TestTwentyNewsgroupsAdaptive in integration); they lose less
// than a point.
func TestAdaptiveNewsgroups(t *testing.T) {
	need.Sequential(t)
	train, test := newsgroups(t)
	var servers []engine.Engine
	var calls []*bare
	for range 3 {
		e := build(t, `{"method":"adaptive"}`, true)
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
	if accuracy < 0.851 {
		t.Errorf("%.4f right, want 0.851", accuracy)
	}
}

func BenchmarkAdaptiveNewsgroups(b *testing.B) {
	for _, edition := range []string{"1", "2"} {
		b.Run("edition="+edition, func(b *testing.B) { benchmarkNewsgroups(b, `{"edition":`+edition+`,"method":"adaptive"}`) })
	}
}
