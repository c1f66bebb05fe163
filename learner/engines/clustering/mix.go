package clustering

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements vectors.Model.
func (m *model) Mixables() []engine.Mixable {
	return []engine.Mixable{mixable{
		Whole: engine.Whole[encoded]{Set: m.mixed, Add: encoded.add, Append: appendEncoded, Read: readEncoded},
		model: m,
	}}
}

// mixable shares the points. Every server always sends all of its own points.
type mixable struct {
	engine.Whole[encoded]
	model *model
}

// Diff implements engine.Mixable: [[server, points]].
func (x mixable) Diff(b []byte) []byte {
	m, n := x.model, x.model.names()
	sets := servers{cmp.Or(n.own, m.env.ID): m.storage.points()}
	for _, name := range n.former {
		sets[name] = nil
	}
	for name, points := range m.borrowed {
		sets[sharedPrefix+name], sets[borrowedPrefix+name] = m.others[name], points
	}
	return sets.pack(b, m.keys)
}

// A diff has two sets for each server whose updates it has borrowed. Results have neither.
const (
	sharedPrefix   = "had:" // the points that the server has shared before
	borrowedPrefix = "for:" // the points added on the server's behalf
)

// encoded maps the ids of servers to their points, in encoded lists as they
// were sent.
type encoded map[string][]list

type list struct {
	n      int
	points []byte
}

// mixed replaces the points of the other servers, and keeps the lasting sets of absent ones.
func (m *model) mixed(all encoded) {
	m.loaded = m.names()
	m.loaded.former = slices.DeleteFunc(m.loaded.former, func(name string) bool { return all[name] != nil })
	maps.DeleteFunc(m.borrowed, func(name string, _ []*point) bool { return all[name] != nil })
	delete(all, m.loaded.own)
	delete(all, m.env.ID)
	maps.DeleteFunc(m.others, func(name string, _ []*point) bool { return !lasting(name) })
	if m.others == nil {
		m.others = servers{}
	}
	x := newPointReader(m.keys)
	for id, lists := range all {
		var points []*point
		for _, l := range lists {
			r := mpack.NewReader(l.points)
			d := mpack.Decode(&r)
			for range l.n {
				points = append(points, x.point(d))
			}
		}
		m.others[id] = points
		if len(points) == 0 && lasting(id) {
			delete(m.others, id)
		}
	}
	m.revision++
	m.recluster()
}

// add adds copies of the next server's lists.
func (e encoded) add(next encoded) encoded {
	if e == nil {
		e = encoded{}
	}
	for id, lists := range next {
		if strings.HasPrefix(id, sharedPrefix) && e[id] != nil {
			continue // several holders have the same set
		}
		for _, l := range lists {
			e[id] = append(e[id], list{l.n, bytes.Clone(l.points)})
		}
	}
	return e
}

// resolved returns the sets of a result. Borrowed points count only if their server has sent no set. Otherwise it has
// them itself, or has lost them before it acknowledged them.
func (e encoded) resolved() encoded {
	sets := maps.Clone(e)
	for id, borrowed := range e {
		name, ok := strings.CutPrefix(id, borrowedPrefix)
		if !ok {
			continue
		}
		delete(sets, id)
		delete(sets, sharedPrefix+name)
		if e[name] == nil {
			sets[name] = slices.Concat(e[sharedPrefix+name], borrowed)
		}
	}
	return sets
}

func appendEncoded(b []byte, e encoded) []byte {
	e = e.resolved()
	b = mpack.AppendArrayHeader(b, len(e))
	for _, id := range slices.Sorted(maps.Keys(e)) {
		n := 0
		for _, l := range e[id] {
			n += l.n
		}
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, id)
		b = mpack.AppendArrayHeader(b, n)
		for _, l := range e[id] {
			b = append(b, l.points...)
		}
	}
	return b
}

// readEncoded reads [[server, points]…], and checks all points. Missing
// elements at the end are empty.
func readEncoded(d *mpack.Decoder) encoded {
	e, x := encoded{}, newPointReader(nil)
	for range d.Array() {
		var id string
		var l list
		d.Fields(&id, func(r *mpack.Reader) error {
			d := mpack.Decode(r)
			l.n = d.Array()
			l.points = r.Rest()
			for range l.n {
				x.read(d)
			}
			l.points = l.points[:len(l.points)-r.Len()]
			return d.Err()
		})
		if d.Err() != nil {
			return nil
		}
		e[id] = append(e[id], l)
	}
	return e
}
