package skew_test

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/learner/features/skew"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var discard = slog.New(slog.DiscardHandler)

// row has strings and float64 values.
type row map[string]any

func (r row) encode() []byte {
	var d datum.Datum
	for key, value := range r {
		if text, ok := value.(string); ok {
			d.AddString(key, text)
		} else {
			d.AddNum(key, value.(float64))
		}
	}
	return d.Append(nil)
}

// model is a classifier.
type model struct {
	skew.Model
	t        testing.TB
	handlers map[string]engine.Handler
	lock     sync.RWMutex
	random   *rand.Rand
}

// newModel returns an empty one with some declared columns.
func newModel(t testing.TB, columns string) *model {
	cfg, err := config.Parse(fmt.Appendf(nil, `{"edition":3,"method":"adaptive","parameter":{"linear":true},"columns":{%s}}`, columns))
	if err != nil {
		t.Fatal(err)
	}
	e, err := classifier.New(cfg, engine.Env{Now: time.Now, Log: discard})
	if err != nil {
		t.Fatal(err)
	}

	m := &model{t: t, handlers: e.Handlers(), random: rand.New(rand.NewPCG(1, 1))}
	m.Model, _ = skew.NewModel(cfg)
	m.Columns = func() ([]byte, error) { return m.call("get_columns", nil), nil }
	m.Describe = e.(engine.Describer).Describe
	return m
}

func (m *model) call(method string, args []byte) []byte {
	c := &engine.Call{Context: m.t.Context(), Args: mpack.NewReader(args)}
	c.Begin(&m.lock, service.Update)
	defer c.Unlock()
	if err := m.handlers[method](c); err != nil {
		m.t.Error(err)
	}
	return c.Out
}

func (m *model) train(datum []byte) {
	example := mpack.AppendRaw(mpack.AppendArrayHeader(mpack.AppendArrayHeader(nil, 1), 2), "label")
	m.call("train", append(example, datum...))
}

// trained returns a model that has learned 1,000 rides.
func trained(t testing.TB, columns string) *model {
	m := newModel(t, columns)
	for range 1000 {
		m.train(m.ride().encode())
	}
	return m
}

func (m *model) ride() row {
	r := m.random
	x := row{
		"trip_meters": math.Exp(7 + r.NormFloat64()),
		"seats":       float64(1 + r.IntN(4)),
		"celsius":     30*r.Float64() - 5,
		"hour":        float64(r.IntN(24)),
		"month":       float64(1 + r.IntN(12)),
		"age":         float64(18 + r.IntN(60)),
		"toll":        float64(r.IntN(100) / 98 * r.IntN(50)),
		"payment":     []string{"card", "card", "cash"}[r.IntN(3)],
		"street":      fmt.Sprintf("%c%c Street", 'A'+r.IntN(1+r.IntN(12)), 'a'+r.IntN(1+r.IntN(12))),
		"ride":        fmt.Sprint("r", 1e6+r.IntN(1e6)),
		"at":          fmt.Sprintf("2024-01-%dT10:00:00-05:00", 10+r.IntN(20)),
	}
	if r.IntN(5) == 0 {
		x["coupon"] = "spring"
	}
	return x
}

// change changes the row with an index.
type change func(i int, x row)

func unchanged(int, row) {}

func set(key string, value any) change { return func(_ int, x row) { x[key] = value } }

func drop(key string) change { return func(_ int, x row) { delete(x, key) } }

func scale(key string, factor, offset float64) change {
	return func(_ int, x row) { x[key] = x[key].(float64)*factor + offset }
}

func rename(from, to string) change {
	return func(_ int, x row) {
		if value, ok := x[from]; ok {
			x[to] = value
			delete(x, from)
		}
	}
}

func everyOther(c change) change {
	return func(i int, x row) {
		if i%2 == 0 {
			c(i, x)
		}
	}
}

// rides returns n successive encoded rides.
func (m *model) rides(n int, c change) (data []byte) {
	for i := range n {
		x := m.ride()
		c(i, x)
		data = append(data, x.encode()...)
	}
	return data
}

func (m *model) compare(c change) []skew.Finding {
	findings, err := m.Compare(append(mpack.AppendArrayHeader(nil, 256), m.rides(256, c)...))
	if err != nil {
		m.t.Fatal(err)
	}
	return findings
}
