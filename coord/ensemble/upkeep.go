package ensemble

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"

	"github.com/jubatus/jubatus-go/coord/etcd"
)

const (
	// reclaimPeriod is how often a member checks its own disk space. That reads a
	// few numbers in memory.
	reclaimPeriod = time.Second

	// defragmentingKey exists while a member defragments its database, so that
	// others do not do the same.
	defragmentingKey = etcd.EnsembleKeys + "defragmenting"

	// defragmentLeaseTTL is the lifetime of the lease on defragmentingKey. If a member stops while it defragments, the
	// key disappears after at most this time.
	defragmentLeaseTTL = time.Minute
)

// spaceReclaimer frees disk space while a member runs: it compacts and defragments the database, and keeps the Raft log
// small.
type spaceReclaimer struct {
	server *etcdserver.EtcdServer

	// client calls server directly, without a connection.
	client          *clientv3.Client
	quota           int64
	defragmentAfter time.Duration
	logger          *slog.Logger
	ctx             context.Context // ends with close
	stop            context.CancelFunc
	wg              sync.WaitGroup

	// bytesWritten counts the bytes that clients have written since the log entry writtenSinceIndex.
	bytesWritten atomic.Int64

	// writtenSinceIndex is the index of the log entry from which bytesWritten counts. This field and the next three
	// need no lock, because only the goroutine of the method run uses them.
	writtenSinceIndex uint64

	// lastPeriodicCheck is when run last checked for old revisions regardless of the database's growth.
	lastPeriodicCheck time.Time

	// lastNotSparseAt is when the database file last had too little unused space to be worth defragmenting.
	lastNotSparseAt time.Time

	// lastCommit is when run last forced etcd's backend to commit, which updates its count of the bytes in use.
	lastCommit time.Time

	// compactionMu is held during a compaction, and protects the next two fields.
	compactionMu sync.Mutex

	// compactedRevision is the revision of the last compaction.
	compactedRevision int64

	// compactionPausedUntil is the time before which no further compaction starts.
	compactionPausedUntil time.Time

	// inUseAfterCompaction is how many bytes were in use after the last compaction.
	inUseAfterCompaction atomic.Int64
}

func newSpaceReclaimer(server *etcdserver.EtcdServer, l launchSpec, logger *slog.Logger) *spaceReclaimer {
	u := &spaceReclaimer{server: server, client: v3client.New(server), quota: l.Quota, defragmentAfter: l.Calm, logger: logger, lastNotSparseAt: time.Now()}
	u.ctx, u.stop = context.WithCancel(context.Background())
	u.wg.Go(u.run)
	return u
}

func (u *spaceReclaimer) close() {
	u.stop()
	u.wg.Wait()

	// Wait for a compaction that tryMakeRoomForWrite may have begun, because it uses the client.
	u.compactionMu.Lock()
	defer u.compactionMu.Unlock()

	// The client calls the server directly, so there is no connection that could fail to close.
	_ = u.client.Close()
}

func (u *spaceReclaimer) usage() databaseUsage {
	b := u.server.Backend()
	return databaseUsage{quota: u.quota, size: b.Size(), inUse: b.SizeInUse(), inUseAfterCompaction: u.inUseAfterCompaction.Load()}
}

// tryMakeRoomForWrite reports whether the quota has room for a write of the given size in bytes. It first deletes old
// revisions if that is necessary.
func (u *spaceReclaimer) tryMakeRoomForWrite(ctx context.Context, write int) bool {
	hasRoom := func(s databaseUsage) bool { return s.hasRoomFor(write) }
	if s := u.usage(); write > maxSmallWriteBytes && s.inUse >= s.quota/2 {
		// Commit first, because the usage does not include uncommitted writes.
		u.server.Backend().ForceCommit()
	}
	if err := u.compactIfShortOfSpace(ctx, hasRoom, true); err != nil {
		u.logger.Warn("the member could not delete old revisions", "error", err)
	}
	return hasRoom(u.usage())
}

func (u *spaceReclaimer) run() {
	ticks := time.NewTicker(reclaimPeriod)
	defer ticks.Stop()
	for {
		select {
		case <-u.ctx.Done():
			return
		case <-ticks.C:
		}
		if u.server.Leader() == 0 {
			continue
		}
		if err := u.freeSpace(u.ctx); err != nil && u.ctx.Err() == nil {
			u.logger.Warn("the member could not free disk space", "error", err)
		}
	}
}

// freeSpace pushes large entries out of the Raft log (see padRaftLog), compacts old revisions and defragments the
// database. It skips each step that is not needed yet.
func (u *spaceReclaimer) freeSpace(ctx context.Context) error {
	index := u.server.CommittedIndex()
	if n := raftLogPaddingCount(index-u.writtenSinceIndex, u.bytesWritten.Load()); n > 0 {
		u.padRaftLog(ctx, n)
		index = u.server.CommittedIndex()
	}
	if index-u.writtenSinceIndex > 2*logEntriesPerSnapshot {
		u.writtenSinceIndex = index
		u.bytesWritten.Store(0)
	}

	now := time.Now()
	periodicCheckDue := now.Sub(u.lastPeriodicCheck) >= u.defragmentAfter
	if periodicCheckDue {
		u.lastPeriodicCheck = now
	}
	if u.isLeader() {
		if err := u.disarmSpaceAlarms(ctx); err != nil {
			return err
		}
		// Compact ahead of need, so that writes do not have to wait for it.
		if err := u.compactIfShortOfSpace(ctx, func(s databaseUsage) bool { return !s.needsCompaction(periodicCheckDue) }, false); err != nil {
			return err
		}
	}
	s := u.usage()
	if !s.isWorthDefragmenting() {
		u.lastNotSparseAt = now
		if s.size >= s.quota/8 && now.Sub(u.lastCommit) >= u.defragmentAfter/4 {
			u.lastCommit = now

			// Only a commit updates the usage, and etcd makes none while nothing is written.
			u.server.Backend().ForceCommit()
		}
	}
	if now.Sub(u.lastNotSparseAt) < u.defragmentAfter {
		return nil
	}
	done, err := u.defragment(ctx)
	if done || err != nil {
		// Reset the time even after a failure, so that the next attempt to defragment comes only after defragmentAfter.
		u.lastNotSparseAt = now
	}
	return err
}

func (u *spaceReclaimer) isLeader() bool { return u.server.Leader() == u.server.MemberID() }

// disarmSpaceAlarms disarms etcd's NOSPACE alarms, which make it refuse all writes. Earlier versions of this program
// could raise them.
func (u *spaceReclaimer) disarmSpaceAlarms(ctx context.Context) error {
	for _, a := range u.server.Alarms() {
		if a.Alarm != pb.AlarmType_NOSPACE {
			continue
		}
		end := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: a.MemberID, Alarm: a.Alarm}
		if _, err := u.server.Alarm(ctx, end); err != nil {
			return err
		}
	}
	return nil
}

// padRaftLog appends n entries that change nothing to the Raft log, so that etcd drops older, large entries sooner.
func (u *spaceReclaimer) padRaftLog(ctx context.Context, n int) {
	var wg sync.WaitGroup
	for range n {
		// Each call of AuthStatus appends one entry. Errors are ignored: freeSpace counts the entries again on its next
		// call, and pads the log further if necessary.
		wg.Go(func() { _, _ = u.server.AuthStatus(ctx, &pb.AuthStatusRequest{}) })
	}
	wg.Wait()
}

// compactIfShortOfSpace deletes the old revisions in all members, unless the function enough reports true for the
// current usage. It then waits briefly for the space to become free in this member.
//
// forWrite says that a write is waiting for the space. If it is set and the compaction does not free enough, further
// compactions are suspended for a while. A precautionary compaction, for which forWrite is false, must not suspend
// them. It can miss its goal merely because of concurrent writes, and writes would then be refused although another
// compaction could make room for them.
func (u *spaceReclaimer) compactIfShortOfSpace(ctx context.Context, enough func(databaseUsage) bool, forWrite bool) error {
	if enough(u.usage()) {
		return nil
	}
	u.compactionMu.Lock()
	defer u.compactionMu.Unlock()
	if u.ctx.Err() != nil || enough(u.usage()) {
		return nil
	}
	began, revision := time.Now(), u.server.KV().Rev()
	if revision == u.compactedRevision || began.Before(u.compactionPausedUntil) {
		return nil
	}
	_, err := u.client.Compact(ctx, revision, clientv3.WithCompactPhysical())
	pauses := 1
	if errors.Is(err, rpctypes.ErrCompacted) {
		// Another member has already requested this compaction, so Compact has not waited for it. Wait longer below,
		// because this member may still be deleting revisions.
		pauses, err = 20, nil
	}
	if err != nil {
		return err
	}
	// Deleted pages only count as free after one more transaction, so force commits until the usage shows the space.
	for u.server.Backend().ForceCommit(); !enough(u.usage()) && pauses > 0; pauses-- {
		time.Sleep(50 * time.Millisecond)
		u.server.Backend().ForceCommit()
	}
	u.compactedRevision = revision

	// If there is still no room, current data fill the quota. Pause, because further compactions would not help.
	if forWrite && !enough(u.usage()) {
		now := time.Now()
		u.compactionPausedUntil = now.Add(10 * now.Sub(began))
	}
	u.inUseAfterCompaction.Store(u.server.Backend().SizeInUse())
	u.logger.Debug("old revisions were deleted", "revision", revision, "bytes", u.inUseAfterCompaction.Load())
	return nil
}

// defragment defragments the database if no other member is doing that.
func (u *spaceReclaimer) defragment(ctx context.Context) (done bool, err error) {
	running, err := u.client.Get(ctx, defragmentingKey, clientv3.WithSerializable(), clientv3.WithCountOnly())
	if err != nil || running.Count > 0 {
		return false, err
	}
	lease, err := u.client.Grant(ctx, int64(defragmentLeaseTTL/time.Second))
	if err != nil {
		return false, err
	}
	defer func() {
		_, failed := u.client.Revoke(ctx, lease.ID)
		err = errors.Join(err, failed)
	}()
	resp, err := u.client.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(defragmentingKey), "=", 0)).
		Then(clientv3.OpPut(defragmentingKey, "", clientv3.WithLease(lease.ID))).Commit()
	if err != nil || !resp.Succeeded {
		return false, err
	}

	// Hand over the leadership first. Defragmenting blocks this member, and a blocked leader would block all others.
	transferLeadership(u.server)
	others := slices.ContainsFunc(u.server.Cluster().Members(), func(m *membership.Member) bool {
		return !m.IsLearner && m.ID != u.server.MemberID()
	})
	if u.isLeader() && others {
		return false, errors.New("defragment: no other member can lead")
	}
	before := u.server.Backend().Size()
	if err := u.server.Defragment(); err != nil {
		return false, err
	}
	u.logger.Info("the database was defragmented", "before", before, "after", u.server.Backend().Size())
	return true, nil
}
