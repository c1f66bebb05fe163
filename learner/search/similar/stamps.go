package similar

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/stamps"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stamps implements engine.Stamped.
func (h *OwnedRows) Stamps() engine.StampCorrector { return h.index.stamps }

// newCorrector returns the corrector of the times at which values were set and rows were removed.
func (x *Index) newCorrector() *stamps.Corrector {
	return stamps.NewCorrector(x.env.Now, stamps.Data{
		All:    x.originals.AllTimes,
		Change: x.originals.ChangeTimes,
		Record: func(c *engine.Call) { c.Instead(putRows, mpack.AppendUint(nil, 0), new(copyList).append(nil)) },
	})
}

// latest returns the time of the last change in a copy.
func (c rowCopy) latest() uint64 {
	latest := c.removed
	for _, v := range c.values {
		latest = max(latest, v.time)
	}
	return latest
}
