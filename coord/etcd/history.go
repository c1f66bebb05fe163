package etcd

import (
	"context"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// maxAdvance is more than the number of changes between two answers to a client with a session.
// Restores that increase the revision add more.
const maxAdvance = 1 << 19

// history notices that an ensemble was restored from a snapshot: its revision does not continue the
// ones that the client has seen.
type history struct {
	restored func() // called on a restore, before the answer that reveals it is used

	mu       sync.Mutex
	revision int64 // highest revision since the last restore; 0 before the first answer
	restores int
}

// seen returns the highest revision in an answer.
func (h *history) seen() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.revision
}

// expect is called before a request is sent, and the returned function with the answer's revision.
// Unless the request is linearizable, a member that lags can answer with an earlier one.
func (h *history) expect(linearizable bool) (answered func(revision int64)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, restores := h.revision, h.restores
	return func(revision int64) {
		h.mu.Lock()
		defer h.mu.Unlock()
		switch {
		case restores != h.restores: // the answer may be from before or after the restore
		case linearizable && revision < before, h.revision > 0 && revision > h.revision+maxAdvance:
			h.revision = revision
			h.restores++
			h.restored()
		default:
			h.revision = max(h.revision, revision)
		}
	}
}

func (h *history) intercept(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	answered := h.expect(true)
	if err := invoke(ctx, method, req, reply, cc, opts...); err != nil || ctx.Value(uncheckedKey{}) != nil {
		return err
	}
	switch reply.(type) {
	case *pb.RangeResponse, *pb.TxnResponse, *pb.PutResponse, *pb.DeleteRangeResponse, *pb.LeaseGrantResponse:
		answered(reply.(interface{ GetHeader() *pb.ResponseHeader }).GetHeader().GetRevision())
	}
	return nil
}
