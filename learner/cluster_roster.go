package learner

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/internal/owning"
)

var _ owning.Roster = (*cluster)(nil)

// Members implements owning.Roster.
func (c *cluster) Members() int {
	if p := c.handover.Placement(); p != nil {
		return len(p.Roster)
	}
	return 0
}

// Collected implements owning.Roster.
func (c *cluster) Collected(others []string) bool {
	p := c.handover.Placement()
	return p == nil || collected(p.Manifest, func(id string) bool {
		return id == c.ServerID() || slices.Contains(others, p.Identity(id).String())
	})
}

// collected reports whether the members that answer have second copies of the data of one that does
// not. The oldest layout decides, because no owner drops data until all have collected under a later one.
func collected(m manifest.Manifest, answers func(id string) bool) (some bool) {
	if len(m.Ring.Layouts) == 0 {
		return false
	}
	oldest := m.Ring.Layouts[0]
	for id := range oldest.Tokens {
		if !m.Has(id) || answers(id) && m.Owner(id) && m.Ring.Progress[id].Collected < oldest.Since {
			return false
		}
		some = some || answers(id)
	}
	return some
}

// Direct implements owning.Roster. Proxies stamp all calls that they route by a recorded ring.
func (c *cluster) Direct(name []byte) bool {
	_, stamped := manifest.ReadStamp(name)
	return c.Recorded() && !stamped
}
