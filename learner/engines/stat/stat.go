// Package stat keeps the latest values of keys and computes statistics for each
// key, such as the mean, quantiles and moments. In edition 2, each key has its
// own window; in edition 1, all share one. Servers share the entropy, which shows
// how evenly the values are distributed over the keys.
package stat

import (
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stat is the engine of the stat service in edition 1.
type Stat struct {
	env      engine.Env
	window   *window
	shared   spread // the sum over all servers; zero before the first MIX
	mixables []engine.Mixable
}

// New builds a stat engine from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	ed, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	if ed >= edition.Second {
		return newPerKey(cfg, env)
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
	s.mixables = sharing(func() spread { return s.window.spread() }, &s.shared)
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

		"count":      engine.Do1(s.count),
		"mean":       sampler(s.sample).statistic(sample.mean),
		"quantile":   sampler(s.sample).quantile,
		"remove_key": engine.Do1(s.removeKey),

		listKeys: notComparable,
		getKeys:  notComparable,
		putKeys:  notComparable,
	}
}

// notComparable refuses the methods with which owners collect keys. All keys share one window, so each has one owner.
func notComparable(*engine.Call) error { return engine.ErrNotComparable }

func (s *Stat) push(c *engine.Call) error {
	key, value, err := readPush(&c.Args)
	if err != nil {
		return err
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

func (s *Stat) sample(key []byte) (sample, error) {
	if k := s.window.find(key); k != nil {
		return slices.Collect(s.window.values(k)), nil
	}
	return nil, errNoValues(key)
}

func (s *Stat) count(key []byte) (uint64, error) {
	if k := s.window.find(key); k != nil {
		return k.n, nil
	}
	return 0, nil
}

// removeKey builds the window again without a key.
func (s *Stat) removeKey(key []byte) (bool, error) {
	old := s.window
	removed := old.find(key)
	if removed == nil {
		return false, nil
	}
	s.window = newWindow(old.size)
	for i := old.first; i < old.next; i++ {
		if e := old.at(i); &old.list[e.key] != removed {
			s.window.append([]byte(old.list[e.key].name), e.value, e.when)
		}
	}
	return true, nil
}

// entropy returns the entropy of all keys. It ignores its argument.
func (s *Stat) entropy([]byte) (float64, error) {
	if s.shared.n == 0 {
		return s.window.entropy(), nil
	}
	return s.shared.entropy(), nil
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

// Mixables implements engine.Engine. A diff has the server's complete sums [Σ n ln n, Σ n], where n is the
// number of a key's values. MIX adds them up, and the entropy is ln Σn − (Σ n ln n) / Σn.
func (s *Stat) Mixables() []engine.Mixable { return s.mixables }

// spread describes how values are distributed over keys. The entropy is -sum p
// ln p = ln n - e/n with p = n_k/n.
type spread struct {
	e float64 // the sum of n_k ln n_k over the keys
	n float64 // the number of values
}

func (s spread) entropy() float64 { return math.Log(s.n) - s.e/s.n }

// sharing returns the mixables that add up the local spreads of all servers.
func sharing(own func() spread, all *spread) []engine.Mixable {
	return []engine.Mixable{engine.Whole[spread]{
		Get:    own,
		Set:    func(sum spread) { *all = sum },
		Add:    func(sum, next spread) spread { return spread{sum.e + next.e, sum.n + next.n} },
		Append: appendSpread,
		Read:   readSpread,
	}}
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
