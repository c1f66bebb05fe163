package stat

import (
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has what the handlers of both editions share.

// readPush reads and checks the arguments of push.
func readPush(r *mpack.Reader) (key []byte, value float64, err error) {
	if key, err = r.Raw(); err != nil {
		return nil, 0, err
	}
	if value, err = r.Float64(); err == nil && !finite.Ok(value) {
		err = finite.Check("the value of "+strconv.Quote(string(key)), value)
	}
	return key, value, err
}

// statistic returns the handler of a method that returns a statistic of a key.
func (values sampler) statistic(of func(sample) float64) engine.Handler {
	return engine.Do1(func(key []byte) (float64, error) {
		s, err := values(key)
		if err != nil {
			return 0, err
		}
		return of(s), nil
	})
}

// quantile is the handler of the method quantile.
func (values sampler) quantile(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	key, p := d.Raw(), d.Float64()
	if err := d.Err(); err != nil {
		return err
	}
	c.Acquire()
	s, err := values(key)
	c.Unlock() // updates need not wait for the sorting
	if err != nil {
		return err
	}
	q, err := s.quantile(p)
	if err == nil {
		c.Out = mpack.AppendFloat64(c.Out, q)
	}
	return err
}
