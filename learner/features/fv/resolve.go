package fv

import (
	"bytes"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/pattern"
)

// resolver finds the filters and rules of one kind of value that apply to a
// datum key. It caches them by key, so that patterns are matched once per key
// and not once per datum.
type resolver struct {
	rules, filters []pattern.Keys

	// If no pattern depends on the key, there are only two results.
	always, alwaysDollar *ruleSet

	mu    sync.RWMutex
	cache map[string]*ruleSet
}

// ruleSet contains the filters and rules that apply to one datum key.
type ruleSet struct {
	rules, filters bitset
	dollar         bool // the key contains "$", which features do not allow
}

// bitset is a set of small numbers.
type bitset []uint64

func (s bitset) has(i int) bool { return s[i>>6]>>(i&63)&1 != 0 }

// Limits of the cache, because clients choose the keys.
const (
	maxCachedKeys = 1 << 16
	maxCachedKey  = 256
)

func newResolver(rules, filters []pattern.Keys) *resolver {
	r := &resolver{rules: rules, filters: filters, cache: map[string]*ruleSet{}}
	depends := false
	for _, list := range [][]pattern.Keys{rules, filters} {
		for i := range list {
			depends = depends || !list[i].Always()
		}
	}
	if !depends {
		r.always, _ = r.match(nil, nil)
		r.alwaysDollar, _ = r.match([]byte("$"), nil)
	}
	return r
}

// resolve returns the filters and rules that apply to a key. It fails only if a
// regular expression takes too long or the call should end.
func (r *resolver) resolve(key []byte, call *engine.Call) (*ruleSet, error) {
	if r.always != nil {
		if bytes.IndexByte(key, '$') >= 0 {
			return r.alwaysDollar, nil
		}
		return r.always, nil
	}
	r.mu.RLock()
	s := r.cache[string(key)]
	r.mu.RUnlock()
	if s != nil {
		return s, nil
	}
	s, err := r.match(key, call)
	if err == nil && len(key) <= maxCachedKey {
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.cache) >= maxCachedKeys {
			clear(r.cache)
		}
		r.cache[string(key)] = s
	}
	return s, err
}

// resolveAll is like resolve for many values. It locks the cache only once if
// all keys are cached.
func (r *resolver) resolveAll(values []stringValue, call *engine.Call) (err error) {
	if r.always == nil {
		r.mu.RLock()
		for i := range values {
			values[i].rules = r.cache[string(values[i].key)]
		}
		r.mu.RUnlock()
	}
	for i := range values {
		if v := &values[i]; v.rules == nil {
			if v.rules, err = r.resolve(v.key, call); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *resolver) match(key []byte, call *engine.Call) (*ruleSet, error) {
	s := &ruleSet{dollar: bytes.IndexByte(key, '$') >= 0}
	var err error
	if s.rules, err = matching(r.rules, key, call); err != nil {
		return nil, err
	}
	s.filters, err = matching(r.filters, key, call)
	return s, err
}

func matching(patterns []pattern.Keys, key []byte, call *engine.Call) (bitset, error) {
	m := make(bitset, (len(patterns)+63)/64)
	for i := range patterns {
		ok, err := patterns[i].Match(key, call)
		if err != nil {
			return nil, err
		}
		if ok {
			m[i>>6] |= 1 << (i & 63)
		}
	}
	return m, nil
}
