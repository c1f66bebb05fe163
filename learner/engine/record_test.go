package engine

import (
	"slices"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// recorder keeps the arguments of changes, or "end".
type recorder []string

func (r *recorder) Changed(c Change) {
	if c.Method == "" {
		*r = append(*r, "end")
		return
	}
	*r = append(*r, string(c.Args))
}

func (r *recorder) Between() { *r = append(*r, "between") }

func TestRecord(t *testing.T) {
	var model sync.RWMutex
	list := "\x93\x01\x02\x03"
	for _, test := range []struct {
		name string
		do   func(c *Call)
		want []string
	}{
		{"nothing is changed", func(c *Call) { c.RLock() }, nil},
		{"a change", (*Call).Acquire, []string{list}},
		{"the model is locked twice", func(c *Call) { c.Acquire(); c.Unlock(); c.Lock() }, []string{list}},
		{"parts, the last of which fails", func(c *Call) {
			c.Part([]byte{1, 2}, 2, 3)
			c.Acquire()
			c.Unlock()
			c.Part([]byte{3}, 1, 3)
			c.Lock()
		}, []string{"\x92\x01\x02", "between", "\x91\x03", "between", "end"}},
		{"other changes, before and after the call's own", func(c *Call) {
			for _, args := range [][]byte{{4}, nil, {6}, nil} {
				if args != nil {
					c.Instead("add", args, []byte{5})
				}
				c.Acquire()
				c.Unlock()
			}
		}, []string{"\x04\x05", list, "\x06\x05"}},
	} {
		var got recorder
		c := &Call{Args: mpack.NewReader([]byte(list)), N: 1}
		c.Begin(&model, service.Update)
		c.Record(&got, "train", 1)
		test.do(c)
		c.Recorded()
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", test.name, got, test.want)
		}
		if !model.TryLock() {
			t.Fatalf("%s: the model is still locked", test.name)
		}
		model.Unlock()
	}
}
