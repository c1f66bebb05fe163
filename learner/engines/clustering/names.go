package clustering

import (
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Every server shares its points as a set with a name. The original and release e1f43a6 use the
// server's address, and drop a set when a MIX lacks it. A set that is named after the server's id
// is kept then: the server replaces it when it rejoins, under any address.
//
// A packed model records the names of its own points as empty sets of other servers, which the
// original and release e1f43a6 ignore.
const (
	idPrefix     = "id:"
	ownPrefix    = "own:" // followed by the name of the model's own points
	formerPrefix = "was:" // followed by a former name, under which other servers may still have the points
)

// lasting reports whether a set is kept while its server is absent.
func lasting(name string) bool { return strings.HasPrefix(name, idPrefix) }

// names are the names under which a model's own points are shared.
type names struct {
	own    string   // empty if the points are named after an address
	former []string // sorted; shared as empty sets until a MIX has replaced them
}

// names returns the names of this model's points. A tool that replays a server's journal has no id,
// and continues with the name in the checkpoint.
func (m *model) names() names {
	n := m.loaded
	if _, tool := m.env.Peers.(engine.Alone); m.env.Peers == nil || tool {
		return n
	}
	if id := m.env.Peers.ServerID(); id != "" {
		return n.renamed(idPrefix + id)
	}
	return n.renamed("")
}

// renamed returns the names after another server has taken over the points.
func (n names) renamed(own string) names {
	former := slices.DeleteFunc(append(slices.Clone(n.former), n.own), func(name string) bool { return name == "" || name == own })
	slices.Sort(former)
	return names{own, slices.Compact(former)}
}

// with returns the sets together with the record of names, as they are packed.
func (s servers) with(n names) servers {
	all := servers{}
	maps.Copy(all, s)
	if n.own != "" {
		all[ownPrefix+n.own] = nil
	}
	for _, name := range n.former {
		all[formerPrefix+name] = nil
	}
	return all
}

// cutNames removes the record of names from sets that were unpacked, and returns it.
func (s servers) cutNames() (n names) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if name, ok := strings.CutPrefix(key, ownPrefix); ok && lasting(name) {
			n.own = name
		} else if name, ok := strings.CutPrefix(key, formerPrefix); ok && lasting(name) {
			n.former = append(n.former, name)
		} else {
			continue
		}
		delete(s, key)
	}
	return n
}
