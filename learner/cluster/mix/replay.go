package mix

import (
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Replayers returns the functions by which package durable replays, from the journal, the changes that the linear mixer
// has made to the model of e.
func Replayers(e engine.Engine) durable.Mixing {
	mixables := e.Mixables()
	stored := positioned.Wrap(e)
	return durable.Mixing{
		Send: func() { appendDiffs(mixables, nil, true) },
		Put: func(message []byte, includesOwnDiff bool) (ok bool, err error) {
			defer recoverAsError(&err)
			b, err := decompress(message)
			if err != nil {
				return false, err
			}
			parts, err := splitDiffByMixable(b, mixables)
			if err != nil {
				return false, err
			}
			if !includesOwnDiff {
				requeueDiffs(mixables)
			}
			accepted, _, err := applyDiffs(mixables, parts)
			if !accepted {
				return false, err
			}
			// If the positions in Kafka topics cannot be read, continue without them. Every MIX carries all positions,
			// not only the changed ones, so the next one supplies them.
			reached, _ := positions.ReadTrailer(b)
			stored.Positions.Merge(reached)
			return true, nil
		},
	}
}
