package learner

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

const recommendedLinear = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}}`

func numbered(x float64) []any { return []any{[]any{}, []any{[]any{"x", x}}, []any{}} }

// calibrated is a type of model, with its query for thresholds or quantiles.
type calibrated struct {
	typ   string
	query []any
	truth func(x, noise float64) any
}

var calibratedClassifier = calibrated{"classifier", []any{"get_thresholds", "", "true"}, func(x, noise float64) any { return fmt.Sprint(x+noise/2 > 1.2) }}

func eachCalibrated(t *testing.T, test func(*testing.T, calibrated)) {
	t.Parallel()
	for _, c := range []calibrated{
		calibratedClassifier,
		{"regression", []any{"estimate_quantiles", "", []any{numbered(0.5)}, []any{0.05, 0.95}}, func(x, noise float64) any { return x + noise }},
	} {
		t.Run(c.typ, func(t *testing.T) { nettest.Simulate(t, func(t *testing.T) { test(t, c) }) })
	}
}

func (c calibrated) teach(t *testing.T, r *running, rows int) {
	t.Helper()
	random := rand.New(rand.NewPCG(uint64(rows), 0))
	var examples []any
	for range rows {
		x := random.Float64()
		examples = append(examples, []any{c.truth(x, random.Float64()), numbered(x)})
	}
	r.must(t, "train", "", examples)
}

func (c calibrated) ask(t *testing.T, r *running) string {
	t.Helper()
	result, failure := r.call(t, c.query[0].(string), c.query[1:]...)
	return fmt.Sprint(result, failure)
}

// Every way of learning changes the thresholds and quantiles, and a replay of the journal restores them exactly.
func TestCalibrationIsReplayed(t *testing.T) {
	eachCalibrated(t, func(t *testing.T, c calibrated) {
		open := func(state string) *running {
			return start(t, configFile(t, recommendedLinear), func(o *Options) { o.Type, o.State = c.typ, state })
		}
		state := t.TempDir()
		r := open(state)
		empty := c.ask(t, r)
		want := empty
		for i, learn := range []func(){
			func() { c.teach(t, r, 200) }, // the first call, which the model cannot answer in advance
			func() { c.teach(t, r, 100) },
			func() { c.teach(t, r, 1) },
			func() {
				r.must(t, "label", "", r.must(t, "predict", "", numbered(0.5)).(goldentest.List)[0], c.truth(0.5, 9))
			},
		} {
			before := r.model.storedEngine.Pack(nil)
			learn()
			_, record, _ := strings.Cut(string(r.model.storedEngine.Pack(nil)), "jubatus answers")
			if want = c.ask(t, r); want == empty || strings.HasSuffix(string(before), record) {
				t.Errorf("step %d changes nothing: %s", i, want)
			}
		}

		crashed := t.TempDir()
		if err := os.CopyFS(crashed, os.DirFS(state)); err != nil {
			t.Fatal(err)
		}
		if got := c.ask(t, open(crashed)); got != want {
			t.Errorf("after a crash: %s, want %s", got, want)
		}

		r.must(t, "save", "", "m")
		r.must(t, "clear", "")
		cleared := c.ask(t, r)
		r.must(t, "load", "", "m")
		if got := c.ask(t, r); cleared != empty || got != want {
			t.Errorf("after clear: %s; after load: %s, want %s", cleared, got, want)
		}
	})
}

// Clients that send only one flag refuse a label with a further field.
func TestAveragePrecisionTakesASecondFlag(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		c := calibratedClassifier
		r := start(t, configFile(t, recommendedLinear), func(o *Options) { o.Type = c.typ })
		c.teach(t, r, 200)
		for flags, want := range []int{6, 6, 7} {
			evaluation := r.must(t, "get_evaluation", []any{"", true, true}[:1+flags]...).(goldentest.List)
			if label := evaluation[4].(goldentest.List)[0].(goldentest.List); len(label) != want {
				t.Errorf("with %d flags, a label is %v", flags, label)
			}
		}
	})
}
