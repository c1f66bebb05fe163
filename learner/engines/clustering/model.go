package clustering

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/sparse"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// model consists of the points and the method with its clusters.
type model struct {
	env     engine.Env
	storage *storage
	method  method

	plainErrors bool // whether errors say what is missing, instead of what the original says

	keys     *sparse.Keys
	others   servers // the points of the other servers
	loaded   names   // the names of the own points, as in the last loaded file
	revision uint64
	runs     uint32 // how often the method has run
	last     run
	maxKeys  int // the number of keys from which to look for unused ones

	// borrowed has the points of absent servers that the next diff adds to their sets. They are neither clustered nor
	// packed until then. lender is the name of the set that gets new points, or empty if they are this server's own.
	borrowed servers
	lender   string
}

// minKeys is the number of keys below which unused ones are kept.
const minKeys = 1 << 12

func newModel(env engine.Env, s *storage, x method) *model {
	m := &model{env: env, storage: s, method: x, keys: sparse.NewKeys(), maxKeys: minKeys, borrowed: servers{}}
	m.last = m.present()
	return m
}

// add adds a point whose features are interned.
func (m *model) add(p *point) {
	if m.lender != "" {
		m.borrowed[m.lender] = append(m.borrowed[m.lender], p)
		return
	}
	m.storage.add(p, m.keys, func() {
		m.revision++
		m.recluster()
	})
}

// points returns all points: this server's, then those of the others in the
// order of their ids.
func (m *model) points() []*point {
	points := m.storage.points()
	for _, id := range slices.Sorted(maps.Keys(m.others)) {
		points = append(points, m.others[id]...)
	}
	return points
}

// recluster runs the method over all points.
func (m *model) recluster() {
	m.last = m.present()
	if m.keys.Len() >= m.maxKeys {
		m.rekey(sparse.NewKeys())
		m.maxKeys = max(2*m.keys.Len(), minKeys)
	}
	m.runs++
	if err := m.method.run(m.points(), m.keys); err != nil {
		m.env.Log.Warn("clustering failed: " + err.Error())
	}
}

// rekey interns the features of all points in new keys, which drops unused
// features.
func (m *model) rekey(to *sparse.Keys) {
	points := m.points()
	for _, borrowed := range m.borrowed {
		points = append(points, borrowed...)
	}
	for _, p := range points {
		p.vector = to.Adopt(p.vector, m.keys)
	}
	m.keys = to
}

// Clear implements vectors.Model. It does not reset the number of added points.
func (m *model) Clear() {
	m.storage.levels, m.storage.buckets = make([][]*point, 1), 0
	m.others, m.revision, m.loaded = nil, 0, names{own: m.names().own}
	m.keys, m.maxKeys = sparse.NewKeys(), minKeys
	clear(m.borrowed)
	m.recluster()
}

// Pack implements vectors.Model: [[revision, others' points], own points…].
func (m *model) Pack(b []byte) []byte {
	elements := 2
	if m.storage.compressor != nil {
		elements = 3
	}
	b = mpack.AppendArrayHeader(b, elements)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendUint(b, m.revision)
	if m.env.Combine {
		return m.combined().pack(servers{}.pack(b, m.keys), m.keys)
	}
	b = m.others.with(m.names()).pack(b, m.keys)
	return m.storage.pack(b, m.keys)
}

// Unpack implements vectors.Model.
func (m *model) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	s := saved{keys: sparse.NewKeys()}
	x := newPointReader(s.keys)
	head := func(d *mpack.Decoder) {
		d.Fields(&s.revision, func(d *mpack.Decoder) { s.others = x.servers(d) })
		if s.names = s.others.cutNames(); from == engine.FromPeer && s.names.own == "" {
			x = newPointReader(sparse.NewKeys()) // the features of the peer's own points are not needed
		}
	}
	d := mpack.Decode(r)
	if m.storage.compressor == nil {
		d.Tuple(head, func(d *mpack.Decoder) { s.levels = [][]*point{x.points(d)} })
	} else {
		d.Tuple(head, func(d *mpack.Decoder) { s.levels = mpack.List(d, x.points) }, &s.buckets)
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("clustering: %w", err)
	}
	if s.levels == nil {
		s.levels = make([][]*point, 1)
	}
	switch {
	case m.env.Combine:
		return func() { m.combine(s) }, nil
	case from == engine.FromPeer:
		return func() { m.join(s) }, nil
	}
	return func() {
		m.Clear()
		m.storage.levels, m.storage.buckets = s.levels, s.buckets
		m.revision, m.others, m.keys, m.loaded = s.revision, s.others, s.keys, s.names
		delete(m.others, m.names().own)
		m.recluster()
	}, nil
}

// join takes over a peer's points of other servers. The peer's own are only taken over if their
// name is known; otherwise the peer shares them at the next MIX.
//
// This server keeps its own points, which may be newer. If it has none, because it has just been
// restarted, it restores them from the peer's. It also does so if simple storage, which only grows,
// has fewer: its state directory is an earlier copy.
func (m *model) join(peer saved) {
	m.others = nil
	clear(m.borrowed)
	m.rekey(peer.keys)
	for _, name := range peer.names.former {
		delete(peer.others, name)
	}
	if peer.names.own != "" {
		peer.others[peer.names.own] = slices.Concat(peer.levels...)
	}
	own := m.names().own
	if n := len(m.storage.points()); n == 0 || m.storage.compressor == nil && own != "" && n < len(peer.others[own]) {
		m.storage.levels, m.storage.buckets = [][]*point{slices.Concat(peer.others[own], peer.others[m.env.ID])}, 0
	}
	delete(peer.others, own)
	delete(peer.others, m.env.ID)
	m.revision, m.others = peer.revision, peer.others
	m.recluster()
}

// Status implements vectors.Model. There is nothing to report.
func (m *model) Status(func(key, value string)) {}
