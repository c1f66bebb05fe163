package packed_test

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/learner/disk/packed"
)

// counter is a model that is a number.
type counter struct {
	sync.RWMutex
	n     uint64
	packs int
	takes time.Duration // to pack it
}

func (m *counter) pack(b []byte) []byte {
	m.packs++ // one copy is made at a time in these tests
	time.Sleep(m.takes)
	return binary.BigEndian.AppendUint64(b, m.n)
}

func (m *counter) add() {
	m.Lock()
	defer m.Unlock()
	m.n++
}

func get(t *testing.T, c *packed.Copies) (*packed.Copy, uint64) {
	p, err := c.Get(t.Context())
	if err != nil {
		t.Error(err)
		return &packed.Copy{}, 0
	}
	return p, binary.BigEndian.Uint64(p.Bytes)
}

// Calls that arrive while a copy is being made share it.
func TestShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &counter{takes: time.Second}
		c := &packed.Copies{Model: &m.RWMutex, Pack: m.pack}
		var calls sync.WaitGroup
		for range 100 {
			calls.Go(func() {
				p, _ := get(t, c)
				p.Release()
			})
			time.Sleep(time.Millisecond)
		}
		calls.Wait()
		if m.packs != 1 {
			t.Errorf("%d copies for 100 calls", m.packs)
		}
	})
}

// Each call gets a copy with what was changed before it.
func TestCurrent(t *testing.T) {
	m := &counter{takes: time.Millisecond}
	c := &packed.Copies{Model: &m.RWMutex, Pack: m.pack}
	var calls sync.WaitGroup
	for range 100 {
		calls.Go(func() {
			m.add()
			m.RLock()
			before := m.n
			m.RUnlock()
			p, n := get(t, c)
			if n < before {
				t.Errorf("the copy has %d of %d changes", n, before)
			}
			p.Release()
		})
	}
	calls.Wait()
}

func TestMax(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &counter{takes: time.Second}
		var mixes atomic.Uint64
		c := &packed.Copies{Model: &m.RWMutex, Pack: m.pack, Max: 2, Stamp: mixes.Load}
		first, _ := get(t, c)
		m.add() // does not count
		if same, _ := get(t, c); same != first {
			t.Error("a copy was made although no change counts")
		}
		first.Release()
		mixes.Add(1)
		second, n := get(t, c)
		if n != 1 {
			t.Errorf("the copy has %d changes, want 1", n)
		}
		mixes.Add(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := c.Get(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a third copy: %v", err)
		}
		time.AfterFunc(time.Minute, first.Release)
		began := time.Now()
		third, _ := get(t, c)
		if took := time.Since(began); took != time.Minute+time.Second {
			t.Errorf("the third copy came after %v", took)
		}
		second.Release()
		third.Release()
	})
}

// If packing panics, those that share the copy get an error, and the next call works.
func TestPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &counter{takes: time.Second}
		c := &packed.Copies{Model: &m.RWMutex, Pack: func([]byte) []byte {
			time.Sleep(time.Second)
			panic("broken")
		}}
		var calls sync.WaitGroup
		calls.Go(func() {
			defer func() { recover() }() //nolint:errcheck // the panic above
			c.Get(t.Context())           //nolint:errcheck // it panics
			t.Error("no panic")
		})
		synctest.Wait()
		if _, err := c.Get(t.Context()); err == nil {
			t.Error("no error")
		}
		calls.Wait()
		c.Pack = m.pack
		p, _ := get(t, c)
		p.Release()
	})
}
