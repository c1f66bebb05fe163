package mixrows

import "github.com/jubatus/jubatus-go/learner/engine"

// PassSerials passes the serial numbers of all rows to s, of which models only have the
// order.
func (c *Content) PassSerials(s *engine.State) {
	s.Uint64(&c.serial)
	for row := range c.serials {
		s.Uint64(&c.serials[row])
	}
}
