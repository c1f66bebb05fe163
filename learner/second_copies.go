package learner

import (
	"context"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// partialCopyDetector detects when the second owner of a row may have only a part of it.
//
// The original Jubatus's proxy writes some rows only to their first owner, and this implementation's proxy to two
// owners. After updates through both proxies, the second owner has only the later features, and MIX can put those into
// the index in place of the whole row. Comparing rows with the other owners (anti-entropy) repairs that. Clusters with
// one kind of proxy do not have this problem.
type partialCopyDetector struct {
	// mayBeMissing is set if rows have come from a file, or from a client other than this implementation's proxy, and
	// so may lack a second copy.
	mayBeMissing atomic.Bool

	// partialCopyWritten receives a value when this implementation's proxy updates a row while mayBeMissing is set.
	partialCopyWritten chan struct{}
}

// noteUpdateOrigin is the layer that notes whether updates of rows come from this implementation's proxy.
func (s *partialCopyDetector) noteUpdateOrigin(m *service.Method, h rpc.Handler) rpc.Handler {
	updatesRow := m.Routing == service.Hashed && m.Lock != service.Analysis
	if !updatesRow {
		return h
	}

	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if !req.Relayed() {
			s.mayBeMissing.Store(true)
		} else if s.mayBeMissing.Swap(false) {
			wait.Wake(s.partialCopyWritten)
		}
		return h(ctx, req, out)
	}
}
