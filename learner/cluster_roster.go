package learner

import (
	"github.com/jubatus/jubatus-go/internal/manifest"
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

// Direct implements owning.Roster. Proxies stamp all calls that they route by a recorded ring.
func (c *cluster) Direct(name []byte) bool {
	_, stamped := manifest.ReadStamp(name)
	return c.Recorded() && !stamped
}
