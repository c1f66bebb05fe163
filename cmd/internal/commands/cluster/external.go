package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/etcd"
)

// This file has the commands' parts for an etcd that Jubatus does not host.

const (
	// memberLimit is the timeout for the status of one member.
	memberLimit = 1500 * time.Millisecond
	// etcdQuota is etcd's default limit for its database. etcd before 3.6 does not report its limit.
	etcdQuota = 2 << 30
)

// external reports whether a plain etcd answers at a listed address, and no member that Jubatus hosts does.
func (r *run) external(s *ensemble.Survey) bool {
	return len(s.Answers) == 0 && slices.ContainsFunc(ensemble.Inspect(r.ctx, r.cluster.TLS, r.cluster.Slots, memberLimit),
		func(m ensemble.Report) bool { return m.Err == nil && m.Host == ensemble.Process{} })
}

// withEtcd calls f with a client that has the user's permissions. It may call f several times.
func (r *run) withEtcd(f func(context.Context, *clientv3.Client) error) error {
	return r.withCoordinator(func(c coord.Coordinator) error {
		ctx, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		return c.(fleet.Bounded).Coordinator.(*etcd.Client).Do(ctx, f)
	})
}

// exportDatabase writes a database with the persistent keys of Jubatus. A snapshot would need the
// role root, and have the keys of other programs.
func (r *run) exportDatabase(path string) error {
	keys := map[string]string{}
	err := r.withEtcd(func(ctx context.Context, c *clientv3.Client) error {
		var reads []clientv3.Op
		for _, prefix := range etcd.Prefixes() {
			reads = append(reads, clientv3.OpGet(prefix, clientv3.WithPrefix()))
		}
		resp, err := c.Txn(ctx).Then(reads...).Commit()
		if err != nil {
			return err
		}
		for _, part := range resp.Responses {
			for _, kv := range part.GetResponseRange().Kvs {
				if kv.Lease == 0 {
					keys[string(kv.Key)] = string(kv.Value)
				}
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("back up the coordination data: %w", err)
	}
	return ensemble.WriteDatabase(r.ctx, path, keys)
}

// checkExternal returns the problems of the members in the list.
func (r *run) checkExternal() (problems []ensemble.Problem) {
	for _, slot := range r.cluster.Slots {
		var status *clientv3.StatusResponse
		var failed error
		err := r.withEtcd(func(ctx context.Context, c *clientv3.Client) error {
			ctx, cancel := context.WithTimeout(ctx, memberLimit)
			defer cancel()
			status, failed = c.Status(ctx, slot.Addr())
			return nil
		})
		if err != nil {
			return append(problems, ensemble.Problem{What: "etcd cannot be used: " + err.Error(), Do: "see etcd's log, and etcdctl endpoint health"})
		}
		problems = append(problems, diagnoseMember(slot.Addr(), status, failed)...)
	}
	return problems
}

// diagnoseMember returns the problems of a member, given the result of asking for its status.
func diagnoseMember(addr string, status *clientv3.StatusResponse, err error) (problems []ensemble.Problem) {
	add := func(what, do string) {
		problems = append(problems, ensemble.Problem{What: "etcd at " + addr + " " + what, Do: do})
	}
	const compact = "start etcd with --auto-compaction-retention 1h. To free space now: etcdctl compact REVISION, and etcdctl defrag"
	if err != nil {
		add("does not answer: "+err.Error(), "start it, or correct --cluster")
		return problems
	}
	for _, text := range status.Errors {
		if strings.Contains(text, "NOSPACE") {
			add("refuses writes: "+text, compact+". Then: etcdctl alarm disarm")
		} else {
			add("reports: "+text, "see etcd's log")
		}
	}
	if quota := cmp.Or(status.DbSizeQuota, etcdQuota); len(problems) == 0 && status.DbSize > quota/4*3 {
		add(fmt.Sprintf("has %d MB of data; at %d MB, writes may fail", status.DbSize>>20, quota>>20), compact)
	}
	return problems
}
