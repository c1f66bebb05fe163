package etcd

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// Keys in which an ensemble that Jubatus hosts describes itself. Package
// coord/ensemble writes them.
const (
	EnsembleKeys = ownPrefix + "/ensemble/"
	MembersKey   = EnsembleKeys + "wanted"    // the members' slots, host:port[/peerport], separated by commas
	LearnerKey   = EnsembleKeys + "learner"   // the slot of a member that is not to become a voter, or empty
	AncestorsKey = EnsembleKeys + "ancestors" // the ids of ensembles that this one replaces, separated by commas
)

// identity identifies the ensemble that a client belongs to, which is the first
// one that answered. Another one at the same addresses has other configurations
// and would issue the same ids again, so its answers are errors.
type identity struct {
	logger *slog.Logger
	id     atomic.Uint64 // the ensemble's id; 0 before the first answer
	logged atomic.Uint64 // the last other ensemble that was logged
}

// foreignError means that another ensemble has answered.
type foreignError struct{ ours, theirs uint64 }

func (e *foreignError) Error() string {
	return fmt.Sprintf("this is ensemble %x, while this process belongs to ensemble %x", e.theirs, e.ours)
}

// check returns an error if an answer comes from another ensemble.
func (i *identity) check(header *pb.ResponseHeader) error {
	id := header.GetClusterId()
	if id == 0 || i.id.CompareAndSwap(0, id) || i.id.Load() == id {
		return nil
	}
	return &foreignError{ours: i.id.Load(), theirs: id}
}

// uncheckedKey marks the context of a call that any ensemble may answer.
type uncheckedKey struct{}

func (i *identity) intercept(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	opts = append(slices.Clone(opts), grpc.WaitForReady(false)) // if it cannot connect, do uses another endpoint
	if err := invoke(ctx, method, req, reply, cc, opts...); err != nil || ctx.Value(uncheckedKey{}) != nil {
		return err
	}
	if r, ok := reply.(interface{ GetHeader() *pb.ResponseHeader }); ok {
		return i.check(r.GetHeader())
	}
	return nil
}

// follow reports whether another ensemble replaces the client's own, because it
// was restored from its data. The client then belongs to the new one.
func (i *identity) follow(ctx context.Context, ep *endpoint, foreign *foreignError) bool {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, uncheckedKey{}, true), firstAttempt)
	defer cancel()
	resp, err := ep.client.Get(ctx, AncestorsKey)
	if err != nil {
		return false
	}
	ours := strconv.FormatUint(foreign.ours, 16)
	if len(resp.Kvs) > 0 && slices.Contains(strings.Split(string(resp.Kvs[0].Value), ","), ours) {
		if i.id.CompareAndSwap(foreign.ours, foreign.theirs) {
			i.logger.Info("the cluster's coordination was restored", "ensemble", strconv.FormatUint(foreign.theirs, 16), "replaces", ours)
		}
		return true
	}
	if i.logged.Swap(foreign.theirs) != foreign.theirs {
		i.logger.Error("another cluster's coordination answers; this process does not register or mix until its own is back",
			"endpoint", ep.addr, "ours", ours, "theirs", strconv.FormatUint(foreign.theirs, 16))
	}
	return false
}

// followMembers keeps the endpoints equal to the ensemble's members. A learner
// refuses calls, but it is where the ensemble continues if the operator recovers
// it after the loss of the voter.
func (c *Client) followMembers() {
	changes := c.Watch(c.ctx, MembersKey)
	for wait.For(c.ctx, changes) {
		var addrs []string
		err := c.endpoints.do(c.ctx, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
			resp, err := etcd.Txn(ctx).Then(clientv3.OpGet(MembersKey), clientv3.OpGet(LearnerKey)).Commit()
			if err != nil {
				return err
			}
			addrs = nil
			for _, r := range resp.Responses {
				for _, kv := range r.GetResponseRange().Kvs {
					addrs = append(addrs, strings.FieldsFunc(string(kv.Value), func(c rune) bool { return c == ',' })...)
				}
			}
			return nil
		})
		if err != nil || len(addrs) == 0 {
			continue // an etcd that Jubatus does not host has no such list
		}
		for i, addr := range addrs {
			addrs[i], _, _ = strings.Cut(addr, "/")
		}
		if err := c.endpoints.replace(addrs); err != nil {
			c.logger.Warn("following the list of members", "error", err)
		}
	}
}
