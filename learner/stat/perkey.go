package stat

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// perKey is the engine of edition 2, in which each key has its own window. Statistics are computed
// from the values when a client asks, so no rounding errors accumulate.
type perKey struct {
	env           engine.Env
	size, maxKeys int64
	mixables      []engine.Mixable

	windows map[string]*ring
	shared  spread // as in Stat
	refused uint64 // calls of push beyond maxKeys since the start; not part of the model
}

// ring has the latest values of a key.
type ring struct {
	values []float64
	oldest int
}

// push adds a value, in place of the oldest one if there are size already.
func (r *ring) push(value float64, size int64) {
	if int64(len(r.values)) < size {
		r.values = append(r.values, value)
		return
	}
	r.values[r.oldest] = value
	r.oldest = (r.oldest + 1) % len(r.values)
}

func (r *ring) sample() sample { return slices.Concat(r.values[r.oldest:], r.values[:r.oldest]) }

const defaultMaxKeys = 100_000

func newPerKey(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	o := config.Read(cfg, "")
	s := &perKey{env: env, size: o.Int64("window_size"), maxKeys: defaultMaxKeys, windows: map[string]*ring{}}
	if n, ok := o.OptInt64("max_keys"); ok {
		s.maxKeys = n
	}
	switch err := o.Err(); {
	case err != nil:
		return nil, err
	case s.size < 1:
		return nil, config.InvalidParameter("1 <= window_size")
	case s.maxKeys < 1:
		return nil, config.InvalidParameter("1 <= max_keys")
	}
	s.mixables = sharing(s.spread, &s.shared)
	return s, nil
}

// Coverage is like Stat.Coverage.
func (s *perKey) Coverage() (stored, total int) { return int(s.spread().n), int(s.shared.n) }

// Handlers implements engine.Engine.
func (s *perKey) Handlers() map[string]engine.Handler {
	values := sampler(s.sample)
	return map[string]engine.Handler{
		"push":       s.push,
		"count":      engine.Do1(s.count),
		"sum":        values.statistic(sample.sum),
		"mean":       values.statistic(sample.mean),
		"stddev":     values.statistic(sample.deviation),
		"max":        values.statistic(sample.max),
		"min":        values.statistic(sample.min),
		"quantile":   values.quantile,
		"moment":     engine.Do3(s.moment),
		"entropy":    engine.Do1(s.entropy),
		"remove_key": engine.Do1(s.removeKey),
		"clear":      engine.Do0(s.clear),
	}
}

func (s *perKey) push(c *engine.Call) error {
	key, value, err := readPush(&c.Args)
	if err != nil {
		return err
	}
	c.Acquire()
	if s.windows[string(key)] == nil && int64(len(s.windows)) >= s.maxKeys {
		if !c.Repeated() {
			s.refused++
		}
		return fmt.Errorf("there is no room for the new key %.100q: this server has %d keys, and max_keys is %d; "+
			"delete others with remove_key, or raise max_keys", key, len(s.windows), s.maxKeys)
	}
	s.window(key).push(value, s.size)
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// window returns that of a key, and adds it if necessary.
func (s *perKey) window(key []byte) *ring {
	r := s.windows[string(key)]
	if r == nil {
		r = new(ring)
		s.windows[string(key)] = r
	}
	return r
}

func (s *perKey) sample(key []byte) (sample, error) {
	if r := s.windows[string(key)]; r != nil {
		return r.sample(), nil
	}
	return nil, errNoValues(key)
}

func (s *perKey) count(key []byte) (uint64, error) {
	if r := s.windows[string(key)]; r != nil {
		return uint64(len(r.values)), nil
	}
	return 0, nil
}

func (s *perKey) moment(key []byte, degree int32, center float64) (float64, error) {
	if degree < 0 {
		return 0, fmt.Errorf("the degree must be at least 0, not %d", degree)
	}
	values, err := s.sample(key)
	if err != nil {
		return 0, err
	}
	m := values.moment(degree, center)
	if math.IsNaN(m) || math.IsInf(m, 0) {
		return 0, fmt.Errorf("the moment of degree %d about %v is not a finite number", degree, center)
	}
	return m, nil
}

// entropy returns the entropy of all keys. It ignores its argument.
func (s *perKey) entropy([]byte) (float64, error) {
	all := s.shared
	if all.n == 0 || !s.env.Cluster {
		all = s.spread()
	}
	if all.n == 0 || all.e >= all.n*math.Log(all.n) { // at most one key
		return 0, nil
	}
	return max(all.entropy(), 0), nil
}

// spread adds up the keys by their numbers of values, so that its rounding does not depend on the order of a map.
func (s *perKey) spread() (all spread) {
	keys := map[int]int{}
	for _, r := range s.windows {
		keys[len(r.values)]++
	}
	for _, n := range slices.Sorted(maps.Keys(keys)) {
		values := float64(n * keys[n])
		all.e += float64(values * math.Log(float64(n)))
		all.n += values
	}
	return all
}

func (s *perKey) removeKey(key []byte) (bool, error) {
	_, had := s.windows[string(key)]
	delete(s.windows, string(key))
	return had, nil
}

func (s *perKey) clear() (bool, error) {
	s.windows, s.shared = map[string]*ring{}, spread{}
	return true, nil
}

// Status implements engine.Engine.
func (s *perKey) Status(set func(key, value string)) {
	set("storage", "stat")
	set("num_keys", strconv.Itoa(len(s.windows)))
	set("max_keys", strconv.FormatInt(s.maxKeys, 10))
	set("num_refused_pushes", strconv.FormatUint(s.refused, 10))
}

// Mixables implements engine.Engine.
func (s *perKey) Mixables() []engine.Mixable { return s.mixables }

// Empty reports whether there are no values.
func (s *perKey) Empty() bool { return len(s.windows) == 0 }

// KeepsOwn implements engine.Keeper.
func (s *perKey) KeepsOwn() {}
