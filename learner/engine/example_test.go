package engine_test

import (
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// mean is an engine that learns the mean of numbers.
type mean struct{ sum, count float64 }

func (m *mean) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"add":  engine.Do1(func(x float64) (bool, error) { m.sum += x; m.count++; return true, nil }),
		"mean": engine.Do0(func() (float64, error) { return m.sum / m.count, nil }),
	}
}

func (m *mean) Pack(b []byte) []byte {
	return mpack.AppendFloat64(mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), m.sum), m.count)
}

func (m *mean) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	d, saved := mpack.Decode(r), mean{}
	d.Tuple(&saved.sum, &saved.count)
	return func() { *m = saved }, d.Err()
}

func (m *mean) Status(set func(key, value string)) { set("count", fmt.Sprint(m.count)) }

// Mixables returns nothing, so servers do not share what they learn.
func (m *mean) Mixables() []engine.Mixable { return nil }

var _ engine.Engine = (*mean)(nil)

// An engine is a model with a few functions. The server around it decodes calls,
// locks the model, and saves and loads it.
func Example() {
	var model sync.RWMutex
	handlers := new(mean).Handlers()
	call := func(method string, lock service.Lock, args []byte) []byte {
		c := &engine.Call{Args: mpack.NewReader(args)}
		c.Begin(&model, lock)
		defer c.Unlock()
		if err := handlers[method](c); err != nil {
			panic(err)
		}
		return c.Out
	}
	for _, x := range []float64{1, 2, 6} {
		call("add", service.Update, mpack.AppendFloat64(nil, x))
	}
	r := mpack.NewReader(call("mean", service.Analysis, nil))
	fmt.Println(r.Float64())
	// Output: 3 <nil>
}
