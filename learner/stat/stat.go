// Package stat keeps the latest values of all keys in one window and computes
// statistics for each key: sum, standard deviation, minimum, maximum and
// moments. Nodes share the entropy, which shows how evenly the values are
// distributed over the keys.
package stat

import (
	"fmt"
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/internal/edition"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stat is the engine of the stat service.
type Stat struct {
	env      engine.Env
	window   *window
	shared   spread // the sum over all nodes; zero before the first MIX
	mixables []engine.Mixable
}

// New builds a stat engine from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	_, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	o := config.Read(cfg, "")
	size := o.Int("window_size")
	if err := o.Err(); err != nil {
		return nil, err
	}
	if size < 1 {
		return nil, config.InvalidParameter("1 <= window_size")
	}
	s := &Stat{env: env, window: newWindow(uint64(size))}
	s.mixables = []engine.Mixable{engine.Whole[spread]{
		Get:    func() spread { return s.window.spread() },
		Set:    func(all spread) { s.shared = all },
		Add:    func(sum, next spread) spread { return spread{sum.e + next.e, sum.n + next.n} },
		Append: appendSpread,
		Read:   readSpread,
	}}
	return s, nil
}

// Handlers implements engine.Engine.
func (s *Stat) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"push":    s.push,
		"sum":     s.query("sum", func(k *stats) float64 { return k.sum }),
		"stddev":  s.query("stddev", func(k *stats) float64 { return s.window.deviation(k) }),
		"max":     s.query("max", func(k *stats) float64 { return s.window.max(k) }),
		"min":     s.query("min", func(k *stats) float64 { return s.window.min(k) }),
		"entropy": engine.Do1(s.entropy),
		"moment":  engine.Do3(s.moment),
		"clear":   engine.Do0(s.clear),
	}
}

func (s *Stat) push(c *engine.Call) error {
	key, err := c.Args.Raw()
	if err != nil {
		return err
	}
	value, err := c.Args.Float64()
	if err != nil {
		return err
	}
	if !finite.Ok(value) {
		return finite.Check("the value of "+strconv.Quote(string(key)), value)
	}
	c.Acquire()
	s.window.push(key, value, uint64(c.Time(s.env.Now).Unix()))
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// query returns the handler of a method that returns a statistic of a key.
func (s *Stat) query(method string, statistic func(*stats) float64) engine.Handler {
	return engine.Do1(func(key []byte) (float64, error) {
		k := s.window.find(key)
		if k == nil {
			return 0, notFound(method, key)
		}
		return statistic(k), nil
	})
}

func notFound(method string, key []byte) error {
	return fmt.Errorf("%s: key %s not found", method, key)
}

// entropy returns the entropy of all keys. It ignores its argument.
func (s *Stat) entropy([]byte) (float64, error) {
	if s.shared.n == 0 {
		return s.window.entropy(), nil
	}
	return math.Log(s.shared.n) - s.shared.e/s.shared.n, nil
}

// moment returns the mean of (value - center)^degree, or -1 if the degree is
// negative.
func (s *Stat) moment(key []byte, degree int32, center float64) (float64, error) {
	if degree < 0 {
		return -1, nil
	}
	k := s.window.find(key)
	if k == nil {
		return 0, notFound("moment", key)
	}
	return s.window.moment(k, degree, center), nil
}

func (s *Stat) clear() (bool, error) {
	s.window, s.shared = newWindow(s.window.size), spread{}
	return true, nil
}

// Status implements engine.Engine.
func (s *Stat) Status(set func(key, value string)) { set("storage", "stat") }

// Mixables implements engine.Engine.
func (s *Stat) Mixables() []engine.Mixable { return s.mixables }

// spread describes how values are distributed over keys. The entropy is -sum p
// ln p = ln n - e/n with p = n_k/n.
type spread struct {
	e float64 // the sum of n_k ln n_k over the keys
	n float64 // the number of values
}

// appendSpread appends what MIX exchanges.
func appendSpread(b []byte, s spread) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendFloat64(b, s.e)
	return mpack.AppendUint(b, uint64(s.n))
}

func readSpread(d *mpack.Decoder) (s spread) {
	var n uint64
	d.Tuple(&s.e, &n)
	s.n = float64(n)
	return s
}
