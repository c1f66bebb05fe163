package manifest

import (
	"maps"
	"slices"
)

// Ring says which members own which keys, in a cluster whose servers keep data that MIX does not carry. It is zero in other
// clusters, and until the ring has been recorded.
type Ring struct {
	// Copies is how many members own a key. If it is 1, data never move between them.
	Copies int `json:"copies"`
	// Version grows with each change of the layout, and whenever a member may have missed updates. Every owner then runs
	// anti-entropy: it collects the data of its keys from all members.
	Version uint64 `json:"version"`
	// Layouts has the layouts in order, from the latest under which all owners have collected their data to the current one.
	Layouts []Layout `json:"layouts"`
	// Progress has an entry for each present owner, by its id.
	Progress map[string]Progress `json:"progress"`
	// Machines has the machine of each member, by its id. It is empty until all processes support that; see Locate.
	Machines map[string]string `json:"machines,omitempty"`
}

// Layout is a set of owners.
type Layout struct {
	Since uint64 `json:"since"` // the ring version at which the layout began
	// Tokens decide the owners' positions on the ring, by their ids. A token is the address at which the server became an owner,
	// which gives the same ring as in the original. If that address is already taken, the token is the server's id.
	Tokens map[string]string `json:"tokens"`
	// Machines has the machine of each owner, by its id. The second owner of a key is the next one on the
	// ring that is on another machine than the first. Without Machines, it is simply the next one.
	Machines map[string]string `json:"machines,omitempty"`
}

// SameOwners reports whether two layouts assign keys by the same tokens and machines.
func (l Layout) SameOwners(other Layout) bool {
	return maps.Equal(l.Tokens, other.Tokens) && maps.Equal(l.Machines, other.Machines)
}

// Progress records the ring versions at which an owner last rejoined, ran anti-entropy, and missed an update.
type Progress struct {
	Rejoined  uint64 `json:"returned"`  // since this version, the owner receives all updates of its keys
	Collected uint64 `json:"collected"` // under this version, it has fetched its keys' data from all members
	// Bypassed is a version under which an update of the owner's keys missed it since it rejoined, or 0.
	Bypassed uint64 `json:"bypassed,omitempty"`
}

// maxLayouts bounds Ring.Layouts. An owner whose last anti-entropy round is older than all of them answers no reads until it has
// completed another.
const maxLayouts = 32

// Layout returns the present layout.
func (r Ring) Layout() Layout {
	if len(r.Layouts) == 0 {
		return Layout{}
	}
	return r.Layouts[len(r.Layouts)-1]
}

// Owner reports whether a member owns keys.
func (m Manifest) Owner(id string) bool { return m.Ring.Layout().Tokens[id] != "" }

// Collected reports whether all owners have completed anti-entropy under the given ring version or a later one.
func (m Manifest) Collected(version uint64) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(m.Ring.Progress)), func(p Progress) bool { return p.Collected < version })
}

// Found creates the ring, unless it exists. The members' addresses become their tokens, so that no key moves.
func (m Manifest) Found(copies int) Manifest {
	if m.Ring.Copies > 0 {
		return m
	}
	m.Ring.Copies = copies
	return m.restartRing(true)
}

// WithCopies changes how many members own a key. All members become owners, and answer no reads until they have run anti-entropy.
// The number may only be lowered in an epoch that has no replicated data yet.
func (m Manifest) WithCopies(copies int) Manifest {
	if m.Ring.Copies == copies {
		return m
	}
	m.Ring.Copies, m.Ring.Machines = copies, nil
	return m.restartRing(copies == 1)
}

// Own makes a member an owner, unless it already is, and records that it has rejoined and may have missed updates.
func (m Manifest) Own(id string) Manifest {
	if m.Owner(id) {
		m = m.Renew()
	} else {
		m = m.withLayout(m.withToken(m.Ring.Layout().Tokens, id))
	}
	return m.withProgress(id, func(p *Progress) {
		p.Rejoined = m.Ring.Version
		p.Bypassed = 0
	})
}

// Bypass records that an update, routed with the given stamp, has not reached the owner id. It changes nothing if the owner has
// rejoined since, because its anti-entropy round then fetches the update.
func (m Manifest) Bypass(id string, routed Stamp) Manifest {
	now := m.stamp()
	progress, owner := m.Ring.Progress[id]
	sameModel := routed.Cluster == now.Cluster && routed.Epoch == now.Epoch
	sinceRejoin := progress.Rejoined <= routed.Ring && routed.Ring <= now.Ring
	if !sameModel || !owner || !sinceRejoin || progress.Bypassed != 0 {
		return m
	}
	return m.withProgress(id, func(p *Progress) { p.Bypassed = routed.Ring })
}

// Resign gives a member's keys to the other owners. It stays in the roster, so that they can fetch its data.
func (m Manifest) Resign(id string) Manifest {
	if !m.Owner(id) {
		return m
	}
	tokens := maps.Clone(m.Ring.Layout().Tokens)
	delete(tokens, id)
	return m.withLayout(tokens)
}

// Renew increments the ring's version, which makes all owners run anti-entropy again.
func (m Manifest) Renew() Manifest {
	m.Ring.Version++
	return m
}

// Collect records that an owner has completed anti-entropy under a ring version. A round under an earlier layout does not count:
// the owner may have lost keys and gained them again since.
func (m Manifest) Collect(id string, version uint64) Manifest {
	if !m.Owner(id) || version < m.Ring.Layout().Since {
		return m
	}
	return m.withProgress(id, func(p *Progress) { p.Collected = max(p.Collected, version) })
}

// restartRing makes all members owners, without a history. complete reports whether they have the
// data of their keys.
func (m Manifest) restartRing(complete bool) Manifest {
	tokens := m.Ring.Layout().Tokens
	for _, id := range slices.Sorted(maps.Keys(m.Roster)) {
		tokens = m.withToken(tokens, id)
	}
	m.Ring.Layouts, m.Ring.Progress = nil, nil
	m = m.withLayout(tokens)

	for id := range tokens {
		m = m.withProgress(id, func(p *Progress) { p.Rejoined = m.Ring.Version })
		if complete {
			m = m.Collect(id, m.Ring.Version)
		}
	}
	return m
}

// withToken returns tokens that include one for a member.
func (m Manifest) withToken(tokens map[string]string, id string) map[string]string {
	if tokens[id] != "" {
		return tokens
	}
	more := map[string]string{id: m.Roster[id].Address}
	if slices.Contains(slices.Collect(maps.Values(tokens)), more[id]) {
		more[id] = id
	}
	maps.Copy(more, tokens)
	return more
}

// withLayout begins a new layout whose owners have the given tokens.
func (m Manifest) withLayout(tokens map[string]string) Manifest {
	m = m.Renew()
	progress := make(map[string]Progress, len(tokens))
	for id := range tokens {
		progress[id] = m.Ring.Progress[id]
	}
	m.Ring.Progress = progress

	layout := Layout{Since: m.Ring.Version, Tokens: tokens, Machines: m.Ring.layoutMachines(tokens)}
	m.Ring.Layouts = append(slices.Clip(m.Ring.Layouts), layout)
	return m.pruned()
}

func (m Manifest) withProgress(id string, change func(*Progress)) Manifest {
	p := m.Ring.Progress[id]
	change(&p)
	m.Ring.Progress = maps.Clone(m.Ring.Progress)
	m.Ring.Progress[id] = p
	return m.pruned()
}

// pruned drops the earlier layouts once all owners have collected under the present one. Until then,
// they record which members may have the only copies of a key; see Covered.
func (m Manifest) pruned() Manifest {
	keep := maxLayouts
	if m.Ring.Copies < 2 || m.Collected(m.Ring.Layout().Since) {
		keep = 1
	}

	surplus := max(len(m.Ring.Layouts)-keep, 0)
	m.Ring.Layouts = m.Ring.Layouts[surplus:]
	return m
}

// without removes former members from the ring. The new version makes owners that could not reach them retry anti-entropy.
func (m Manifest) without(ids []string) Manifest {
	if m.Ring.Copies == 0 || len(ids) == 0 {
		return m
	}

	m.Ring.Machines = maps.Clone(m.Ring.Machines)
	for _, id := range ids {
		m = m.Resign(id)
		delete(m.Ring.Machines, id)
	}
	return m.Renew()
}
