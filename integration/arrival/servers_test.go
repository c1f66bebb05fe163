// Package arrival tests the recommended classifier and regression with rows in the orders in which they really arrive.
package arrival

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	classifier, regression = "classifier", "regression"

	recommended = `{"edition":3,"method":"adaptive"}`
	linear      = `{"edition":3,"method":"adaptive","parameter":{"linear":true}}`

	mixRows = 200 // between two rounds
)

type list = goldentest.List

// row is an example with a label, or else a target.
type row struct {
	label  string
	target float64
	group  string
	x, y   float64
	at     time.Time // is left out if it is zero

	encoded []byte // if set, the datum instead of the fields above
}

func (r row) head() []byte {
	if r.label != "" {
		return mpack.AppendRaw(nil, r.label)
	}
	return mpack.AppendFloat64(nil, r.target)
}

func (r row) datum() []byte {
	if r.encoded != nil {
		return r.encoded
	}

	var d datum.Datum
	d.AddString("group", r.group)
	d.AddNum("x", r.x)
	d.AddNum("y", r.y)
	if !r.at.IsZero() {
		d.AddString("at", r.at.Format(time.RFC3339))
	}
	return d.Append(nil)
}

func generate(r *rand.Rand, n int, next func(*rand.Rand) row) (rows []row) {
	for range n {
		rows = append(rows, next(r))
	}
	return rows
}

// timed gives rows their times, from a first minute on and with some minutes between them.
func timed(rows []row, first, step int) []row {
	for i := range rows {
		rows[i].at = time.Date(2024, 1, 1, 0, first+i*step, 0, 0, time.UTC)
	}
	return rows
}

// payment returns one of which about 6 % are frauds.
func payment(r *rand.Rand) row {
	shop := r.IntN(10)
	p := row{label: "fine", group: fmt.Sprint("shop", shop), x: r.NormFloat64(), y: r.NormFloat64()}
	if r.Float64() < 1/(1+math.Exp(6.5-3*p.x-1.5*p.y-float64(shop%2))) {
		p.label = "fraud"
	}
	return p
}

// flats returns a source of flats with an area in a range. Their rent has a noise of 30.
func flats(least, most float64) func(*rand.Rand) row {
	return func(r *rand.Rand) row {
		area, district := least+(most-least)*r.Float64(), r.IntN(4)
		return row{target: 10*area + 100*float64(district) + 30*r.NormFloat64(), group: fmt.Sprint("d", district), x: area, y: float64(r.IntN(9))}
	}
}

// sources has the usual rows of each engine.
var sources = map[string]func(*rand.Rand) row{classifier: payment, regression: flats(30, 150)}

// begin marks a test as a long computation, and returns its random numbers.
func begin(t *testing.T) *rand.Rand {
	need.Sequential(t)
	t.Parallel()
	return rand.New(rand.NewPCG(1, 1))
}

// servers are one server, or some that get calls in turn and mix.
type servers struct {
	*goldentest.Cluster
	t       *testing.T
	turn    int
	unmixed int // rows
}

func start(t *testing.T, typ, text string, n int) *servers {
	factory, _ := engines.Lookup(typ)
	return &servers{Cluster: goldentest.NewCluster(t, standalone(factory, n == 1), typ, text, n), t: t}
}

func standalone(factory engine.Factory, alone bool) engine.Factory {
	return func(cfg *config.Value, env engine.Env) (engine.Engine, error) {
		env.Cluster = !alone
		return factory(cfg, env)
	}
}

func array(elements ...[]byte) []byte {
	return append(mpack.AppendArrayHeader(nil, len(elements)), slices.Concat(elements...)...)
}

func (s *servers) next() int {
	s.turn++
	return s.turn % len(s.Engines)
}

func (s *servers) call(server int, method string, args ...[]byte) goldentest.Value {
	encoded, err := s.Caller(server)(method, array(args...))
	result, invalid := goldentest.Decode(encoded)
	if err != nil || invalid != nil {
		s.t.Fatalf("%s: %v", method, cmp.Or(err, invalid))
	}
	return result
}

// learned counts some rows, and mixes if that is due.
func (s *servers) learned(rows int) {
	s.unmixed += rows
	if s.unmixed >= mixRows && len(s.Engines) > 1 {
		s.Mix()
		s.unmixed = 0
	}
}

// train sends rows in calls of a size.
func (s *servers) train(size int, rows []row) {
	for part := range slices.Chunk(rows, size) {
		var examples [][]byte
		for _, r := range part {
			examples = append(examples, array(r.head(), r.datum()))
		}
		s.call(s.next(), "train", array(examples...))
		s.learned(len(part))
	}
}

// predict returns the function that sends the row's label.
func (s *servers) predict(r row) (label func()) {
	server := s.next()
	id := s.call(server, "predict", r.datum()).(list)[0].(string)
	return func() {
		s.call(server, "label", mpack.AppendRaw(nil, id), r.head())
		s.learned(1)
	}
}

// reload replaces the models by their files, as a rollback does.
func (s *servers) reload() {
	for _, e := range s.Engines {
		goldentest.Load(s.t, e, e.Pack(nil), engine.FromFile)
	}
}

func (s *servers) estimate(r row) float64 {
	return s.call(s.next(), "estimate", array(r.datum())).(list)[0].(float64)
}

func (s *servers) classify(r row) string {
	scores := s.call(s.next(), "classify", array(r.datum())).(list)[0].(list)
	return slices.MaxFunc(scores, func(a, b goldentest.Value) int {
		return cmp.Compare(a.(list)[1].(float64), b.(list)[1].(float64))
	}).(list)[0].(string)
}

// probability returns that of a row's label.
func (s *servers) probability(r row) float64 {
	own, sum := 0.0, 0.0
	for _, entry := range s.call(s.next(), "classify", array(r.datum())).(list)[0].(list) {
		odds := math.Exp(entry.(list)[1].(float64))
		sum += odds
		if entry.(list)[0] == r.label {
			own = odds
		}
	}
	return own / sum
}

// measure returns the share of wrong labels or the RMSE, after a MIX.
func (s *servers) measure(rows []row) float64 {
	s.learned(mixRows)
	wrong, squares := 0.0, 0.0
	for _, r := range rows {
		if r.label == "" {
			off := s.estimate(r) - r.target
			squares += off * off
		} else if s.classify(r) != r.label {
			wrong++
		}
	}
	return wrong/float64(len(rows)) + math.Sqrt(squares/float64(len(rows)))
}

// expect reports an error if the measure of some rows exceeds a limit.
func (s *servers) expect(situation string, rows []row, limit float64) {
	s.t.Helper()
	s.expectError(situation, s.measure(rows), limit)
}

func (s *servers) expectError(situation string, got, limit float64) {
	s.t.Helper()
	s.t.Logf("%s: %.3g", situation, got)
	if got > limit {
		s.t.Errorf("%s: the error is %.3g, want at most %.3g", situation, got, limit)
	}
}
