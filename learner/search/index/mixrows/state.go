package mixrows

import "github.com/jubatus/jubatus-go/learner/engine"

// PassSerials saves or restores the serial numbers of all rows. Models store only their order.
func (c *Content) PassSerials(s *engine.State) {
	s.Uint64(&c.serial)
	for row := range c.serials {
		s.Uint64(&c.serials[row])
	}
}
