package learner

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sums is a fake engine that fits the service stat: it keeps a sum per key.
type sums struct {
	env    engine.Env
	values map[string]float64

	entered chan struct{} // gets a value when stddev("wait") has begun
	release chan struct{} // lets stddev("wait") continue
}

// newSums is the factory of the fake. Its configuration is
// {"window_size": n}, where n must not be 0.
func newSums(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	o := config.Read(cfg, "")
	size := o.Int("window_size")
	if err := o.Err(); err != nil {
		return nil, err
	}
	if size < 1 {
		return nil, config.InvalidParameter("window_size > 0")
	}
	return &sums{
		env: env, values: map[string]float64{},
		entered: make(chan struct{}, 1), release: make(chan struct{}),
	}, nil
}

func (s *sums) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"push": s.push,
		"sum":  s.sum,
		"stddev": func(c *engine.Call) error {
			s.entered <- struct{}{}
			<-s.release
			return s.sum(c)
		},
		"max": func(c *engine.Call) error {
			c.Acquire()
			panic("max has a mistake")
		},
		"min":     func(*engine.Call) error { return errors.New("min always fails") },
		"entropy": s.count,
		"moment":  s.moment,
		"clear":   s.clear,

		"count": s.sum, "mean": s.sum, "quantile": s.sum, "remove_key": s.clear, // which no test calls
		"list_keys_here": s.sum, "get_keys_here": s.sum, "put_keys_here": s.clear,
	}
}

func (s *sums) push(c *engine.Call) error {
	key, err := c.Args.String()
	if err != nil {
		return err
	}
	v, err := c.Args.Float64()
	if err != nil {
		return err
	}
	c.Acquire()
	if key == "" {
		return errors.New("push: empty key")
	}
	s.values[key] += v
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

func (s *sums) sum(c *engine.Call) error {
	key, err := c.Args.String()
	if err != nil {
		return err
	}
	c.Acquire()
	v, ok := s.values[key]
	if !ok {
		return fmt.Errorf("sum: key %s not found", key)
	}
	c.Out = mpack.AppendFloat64(c.Out, v)
	return nil
}

// count returns the number of arguments.
func (s *sums) count(c *engine.Call) error {
	c.Out = mpack.AppendFloat64(c.Out, float64(c.N))
	return nil
}

func (s *sums) moment(c *engine.Call) error {
	if _, err := c.Args.Raw(); err != nil {
		return err
	}
	degree, err := c.Args.Int32()
	if err != nil {
		return err
	}
	c.Out = mpack.AppendFloat64(c.Out, float64(degree))
	return nil
}

func (s *sums) clear(c *engine.Call) error {
	c.Acquire()
	clear(s.values)
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

func (s *sums) Pack(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(s.values))
	for _, k := range slices.Sorted(maps.Keys(s.values)) {
		b = mpack.AppendRaw(b, k)
		b = mpack.AppendFloat64(b, s.values[k])
	}
	return b
}

func (s *sums) Unpack(r *mpack.Reader, from engine.Source) (func(), error) {
	n, err := r.MapHeader()
	if err != nil {
		return nil, err
	}
	values := map[string]float64{}
	for range n {
		k, err := r.String()
		if err != nil {
			return nil, err
		}
		if values[k], err = r.Float64(); err != nil {
			return nil, err
		}
	}
	return func() { s.values = values }, nil
}

func (s *sums) Status(set func(key, value string)) { set("storage", "stat") }

func (s *sums) Mixables() []engine.Mixable { return nil }
