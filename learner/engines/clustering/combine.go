package clustering

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
)

// combine adds the share of another server's own points that falls to this server; each point falls
// to exactly one. It keeps the sets of further servers, unless their own models are added, too. The
// model has no clusters then.
func (m *model) combine(from saved) {
	m.rekey(from.keys)
	s := m.storage
	for i, points := range from.levels {
		if i == len(s.levels) {
			s.levels = append(s.levels, nil)
		}
		s.levels[i] = append(s.levels[i], m.belonging(points)...)
	}
	if m.others == nil {
		m.others = servers{}
	}
	for name, points := range from.others {
		if _, known := m.others[name]; !known && lasting(name) {
			m.others[name] = m.belonging(points)
		}
	}
	for _, name := range append(from.names.former, from.names.own) {
		m.others[name] = nil
	}
	m.revision, s.buckets = max(m.revision, from.revision), max(s.buckets, from.buckets)
}

func (m *model) belonging(points []*point) []*point {
	return slices.DeleteFunc(points, func(p *point) bool { return !m.env.Owns([]byte(p.id), 1) })
}

// combined returns the storage of a combined model, in which the points of absent servers are its own.
func (m *model) combined() *storage {
	s := *m.storage
	s.levels = slices.Clone(s.levels)
	for _, name := range slices.Sorted(maps.Keys(m.others)) {
		s.levels[0] = slices.Concat(s.levels[0], m.others[name])
	}
	return &s
}

// saved is an unpacked model.
type saved struct {
	revision, buckets uint64
	levels            [][]*point
	others            servers
	names             names
	keys              *sparse.Keys
}
