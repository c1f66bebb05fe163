package burst

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements engine.Engine.
func (b *Burst) Mixables() []engine.Mixable { return []engine.Mixable{b.mixable} }

// mixable is what MIX shares: the keywords that are processed here, with the
// results since the oldest that is new since the last MIX.
type mixable struct {
	engine.Whole[mixed]
	burst *Burst
}

// mixed are keywords by their names, with results of several servers.
type mixed map[string]*keyword

func newMixable(b *Burst) mixable {
	return mixable{engine.Whole[mixed]{
		Get: b.diff, Set: b.put, Add: mixed.add, Append: b.options.appendMixed, Read: b.options.readMixed,
	}, b}
}

func (b *Burst) diff() mixed {
	sent := mixed{}
	for _, k := range b.keywords {
		if k.processed {
			sent[k.name] = k.current(&b.options).unmixed(&b.options)
			k.since = none
		}
	}
	b.pending, b.removed = true, nil
	return sent
}

// unmixed returns the keyword with its results since the oldest new one.
func (k *keyword) unmixed(o *options) *keyword {
	n := slices.IndexFunc(k.results, func(r result) bool { return r.start < k.oldest && !o.same(r.start, k.oldest) })
	if n < 0 {
		n = len(k.results)
	}
	return &keyword{name: k.name, scaling: k.scaling, gamma: k.gamma, results: k.results[:n]}
}

// put merges the results of all servers. Unknown keywords are added. Results
// that have changed since the diff stay new.
func (b *Burst) put(all mixed) {
	b.recompute()
	b.leave()
	b.assign()
	for _, k := range b.keywords {
		k.oldest = k.since
	}
	for name, m := range all {
		if _, ok := b.removed[name]; ok {
			continue
		}
		k, known := b.byName[name]
		if !known {
			k = newKeyword(name, m.scaling, m.gamma)
		}
		for _, r := range m.results {
			k.merge(&b.options, r)
		}
		if !known {
			b.enter(k, b.owns(k))
		}
	}
	b.pending, b.removed, b.reassigned = false, nil, true
}

// Requeue implements engine.Requeuer.
func (x mixable) Requeue() {
	for _, k := range x.burst.keywords {
		k.since = k.oldest
	}
}

// noteRemoved notes that a keyword was removed, so that a MIX that has begun does
// not add it again.
func (b *Burst) noteRemoved(name string) {
	if !b.pending {
		return
	}
	if b.removed == nil {
		b.removed = map[string]struct{}{}
	}
	b.removed[name] = struct{}{}
}

// add adds the keywords of the next server. A keyword of several servers has
// the parameters of the first and the concatenated results of all.
func (m mixed) add(next mixed) mixed {
	if m == nil {
		return next
	}
	for _, k := range next {
		m.insert(k)
	}
	return m
}

func (m mixed) insert(k *keyword) {
	if mine := m[k.name]; mine != nil {
		mine.results = append(mine.results, k.results...)
	} else {
		m[k.name] = k
	}
}

// appendMixed appends [{keyword: [parameters, results]}].
func (o *options) appendMixed(b []byte, m mixed) []byte {
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendMapHeader(b, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		b = m[name].appendParameters(b)
		b = m[name].appendResults(b, o)
	}
	return b
}

func (o *options) readMixed(d *mpack.Decoder) mixed {
	all := mixed{}
	n := d.Array()
	if n == 0 {
		return all // a server without results may leave the map out
	}
	for range d.Map() {
		k := readParameters(d)
		k.results = mpack.List(d, func(d *mpack.Decoder) result { return o.readWindow(d, true) })
		if d.Err() != nil {
			return nil
		}
		all.insert(k)
	}
	for range n - 1 {
		d.Skip()
	}
	return all
}
