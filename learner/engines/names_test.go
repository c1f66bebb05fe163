package engines_test

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	data "github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// naming gives each column a name that is made from its plain one.
type naming struct {
	format  string // with %s for the plain name
	numbers bool   // whether it renames the columns of numbers and times, or else the others
}

func (n naming) of(plain string, isNumber bool) string {
	if isNumber != n.numbers {
		return plain
	}
	return fmt.Sprintf(n.format, plain)
}

// customer returns a row from one of three segments, in which each column matters.
func (n naming) customer(segment int, r *rand.Rand) *data.Datum {
	const atypical = 0.1
	hint := func() int {
		if r.Float64() < atypical {
			return r.IntN(3)
		}
		return segment
	}

	d := &data.Datum{}
	d.AddNum(n.of("income", true), 3e4*float64(1+hint())+2e3*r.NormFloat64())
	d.AddNum(n.of("visits", true), float64(hint())+0.1*r.NormFloat64())
	d.AddString(n.of("since", true), time.Date(2020+hint(), 1, 1+r.IntN(90), 0, 0, 0, 0, time.UTC).Format(time.DateOnly))
	d.AddString(n.of("plan", false), []string{"free", "gold", "$5"}[hint()])
	d.AddString(n.of("note", false), []string{"red", "green", "blue"}[hint()]+" "+[]string{"car", "bus", "van"}[hint()])
	for i := range 2 {
		d.AddNum(fmt.Sprintf("%s[%d]", n.of("place", false), i), float64(hint())+0.1*r.NormFloat64())
	}
	return d
}

// answers returns the numbers in a new model's answers to some queries, and its log.
func (n naming) answers(t *testing.T, typ, config string) (numbers []float64, log string) {
	const learned, asked = 90, 20
	var logged strings.Builder
	factory, _ := engines.Lookup(typ)
	built := goldentest.Build(t, factory, config, engine.Env{
		ID: "127.0.0.1_9199", Log: slog.New(slog.NewTextHandler(&logged, nil)),
		Now: func() time.Time { return time.Unix(1500000000, 0) },
	})
	e, r := running{built, goldentest.InProcess(built)}, rand.New(rand.NewPCG(1, 2))

	for i := range learned {
		e.learnSegment(t, typ, i, n.customer(i%3, r))
	}
	for i := range asked {
		numbers = append(numbers, e.askNumbers(t, typ, n.customer(i%3, r))...)
	}
	return numbers, logged.String()
}

// learnSegment is like learn, but all targets and rewards follow from the segment i%3.
func (r running) learnSegment(t *testing.T, typ string, i int, d *data.Datum) {
	target := mpack.AppendFloat64(nil, float64(i%3))
	switch typ {
	case "regression":
		r.must(t, "train", array(array(target, d.Append(nil))))
	case "bandit":
		for _, arm := range []int{0, 1, 2} {
			id := mpack.AppendRaw(nil, fmt.Sprint(arm))
			reward := mpack.AppendFloat64(nil, -math.Abs(float64(arm-i%3)))
			r.must(t, "register_arm", id)
			r.must(t, "train", array(array(id, reward, d.Append(nil))))
		}
	default:
		r.learn(t, typ, i, d)
	}
}

// askNumbers returns the numbers in the answer to a datum. They are sorted if their order depends on the names of columns.
func (r running) askNumbers(t *testing.T, typ string, d *data.Datum) []float64 {
	var encoded []byte
	if typ == "bandit" {
		encoded = r.must(t, "choose", d.Append(nil))
	} else {
		encoded = r.ask(t, typ, d)
	}
	answer, err := goldentest.Decode(encoded)
	if err != nil {
		t.Fatal(err)
	}

	switch typ {
	case "bandit":
		arm := answer.(goldentest.List)[1].(string)
		return []float64{float64(arm[0] - '0')}
	case "clustering", "weight":
		return slices.Sorted(slices.Values(floatsIn(answer)))
	}
	return floatsIn(answer)
}

func floatsIn(v goldentest.Value) (all []float64) {
	switch v := v.(type) {
	case float64:
		return []float64{v}
	case goldentest.List:
		for _, element := range v {
			all = append(all, floatsIn(element)...)
		}
	}
	return all
}

// difference returns the distance of two lists of numbers, relative to their size.
func difference(a, b []float64) float64 {
	if len(a) != len(b) {
		return math.Inf(1)
	}
	sum := 0.0
	for i := range a {
		sum += math.Abs(a[i]-b[i]) / max(math.Abs(a[i]), math.Abs(b[i]), 1)
	}
	return sum / float64(len(a))
}

// Renaming columns leaves the answers of the recommended methods alike.
func TestNamesChangeNothing(t *testing.T) {
	formats := []string{
		"%s (k$)", "$%s", "%s$a@b#c/d", "@%s@num", "%s@str", "%s@standard", "# of %s#bin/idf", "*%s*", "%s (年収) доход الدخل",
	}

	const rounding, chance = 1e-4, 0.1 // names seed the first weights of a network
	for _, test := range []struct {
		typ, members string
		tolerance    float64
	}{
		{"anomaly", `"method": "tails"`, rounding},
		{"bandit", `"method": "adaptive", "parameter": {"seed": 1}`, chance},
		{"classifier", `"method": "adaptive", "parameter": {"probabilities": true}`, chance},
		{"classifier", `"method": "adaptive", "parameter": {"linear": true}`, rounding},
		{"clustering", `"method": "adaptive", "parameter": {"k": 3}`, rounding},
		{"nearest_neighbor", `"method": "euclid"`, rounding},
		{"nearest_neighbor", `"method": "cosine"`, rounding},
		{"recommender", `"method": "cosine"`, rounding},
		{"recommender", `"method": "items"`, rounding},
		{"regression", `"method": "adaptive"`, chance},
		{"regression", `"method": "adaptive", "parameter": {"linear": true}`, rounding},
		{"weight", `"converter": "auto"`, rounding},
	} {
		t.Run(test.typ, func(t *testing.T) {
			t.Parallel()
			config := `{"edition": 3, ` + test.members + `}`
			want, _ := naming{format: "%s"}.answers(t, test.typ, config)
			if len(want) == 0 || slices.Min(want) == slices.Max(want) {
				t.Fatalf("the answers say nothing: %v", want)
			}

			for _, format := range formats {
				for _, n := range []naming{{format, true}, {format, false}} {
					got, log := n.answers(t, test.typ, config)
					if off := difference(want, got); off > test.tolerance {
						t.Errorf("%+v: the answers differ by %.2g; the log is %q", n, off, log)
					}
				}
			}
		})
	}
}
