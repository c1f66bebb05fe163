package etcd

import (
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
)

// progress distinguishes a busy endpoint from a failed one. Leaving an endpoint restarts all calls and watches of the
// client, which would only add to the load of a busy ensemble.
type progress struct {
	// answered is when the endpoint has last executed a request. Renewals of leases do not count, because a member whose
	// disk hangs still passes them on to the leader.
	answered atomic.Pointer[time.Time]
}

const (
	// recentAnswer is the age up to which an answer shows that an endpoint works. It is less than firstAttempt, so that
	// the calls which were sent before a failure do not count.
	recentAnswer = firstAttempt / 2

	// patientAttempts is how often a call is retried at an endpoint that answers only other calls in time.
	patientAttempts = 2
)

// intercept notes the answers to unary calls.
func (p *progress) intercept(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, options...)
	if err == nil {
		p.answered.Store(new(time.Now()))
	}
	return err
}

// recent reports whether the endpoint has just answered a call.
func (p *progress) recent() bool {
	answered := p.answered.Load()
	return answered != nil && time.Since(*answered) < recentAnswer
}
