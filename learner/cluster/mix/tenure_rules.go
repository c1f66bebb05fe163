package mix

import "time"

// Getting and releasing the master lock are two writes to the coordination service, which cost far more than a
// small round. So a master keeps the lock while rounds follow each other closely. That period is its tenure.
const (
	// maxTenureIdleTime is the longest time for which a master keeps its lock without leading a round. If rounds are
	// further apart, it releases the lock after each.
	maxTenureIdleTime = 5 * time.Second
	// maxTenure limits how long a master keeps the lock, for the sake of programs that only try the lock without
	// queuing, which the master cannot notice.
	maxTenure = time.Minute
)

// lockTenureState is what a master knows after a round, from which it decides whether to keep its lock for the next
// one. With the zero value, it releases the lock.
type lockTenureState struct {
	// needsLockOnlyToShareUpdates is set if the server needs the master lock only for ordinary rounds. To make a commit
	// (see membership.Commit) or copy a model, it must release the lock and acquire it again, because other servers may
	// break a lock that is held across rounds.
	needsLockOnlyToShareUpdates bool
	// allDiffsCurrent is set if every registered server has sent a diff with the version of the current model. The
	// master only keeps its lock between rounds if this is set. A diff without a version comes from the original
	// Jubatus or the first release, whose servers do not queue for the lock, and so could never get one that is kept.
	allDiffsCurrent bool
	// contested is set if another process or another task of this one waits for the lock.
	contested bool

	// idle is the time since the latest round began, and age how long the master has kept its lock.
	idle time.Duration
	age  time.Duration
}

func (f lockTenureState) mayKeepLock() bool {
	return f.needsLockOnlyToShareUpdates && f.allDiffsCurrent && !f.contested && f.timeUntilLockRelease() > 0
}

func (f lockTenureState) timeUntilLockRelease() time.Duration {
	return min(maxTenureIdleTime-f.idle, maxTenure-f.age)
}
