package member

import "time"

// This file decides when a member frees disk space. The database keeps old
// revisions of its keys until it is compacted. The space is then used again, but
// the file only becomes smaller when it is defragmented. The write-ahead log has
// everything that was written lately.

const (
	// defaultQuota is the maximum size of an ensemble's data. A large cluster needs
	// some megabytes.
	defaultQuota = 128 << 20

	// defaultDefragmentAfter is how long space must have been unused before a member
	// defragments its database, which blocks the member.
	defaultDefragmentAfter = 5 * time.Minute

	// smallWrite is the largest write that may use the last part of the quota.
	smallWrite = 4 << 10

	// logEntries is the number of entries after which etcd drops those before
	// them, and also the largest number that a restart reads.
	logEntries = 1000

	// logBytes is the size of the entries after which they are dropped earlier.
	logBytes = 32 << 20
)

// usage is how a member uses its database.
type usage struct {
	quota           int64
	size            int64 // of the file
	inUse           int64 // of size
	afterCompaction int64 // inUse after the last compaction
}

// accepts reports whether there is room for a write of this size. When the quota
// is used up, there still is for small ones, such as locks and registrations.
func (u usage) accepts(write int) bool {
	room := u.quota - u.inUse
	if write <= smallWrite {
		room += u.quota / 8
	}
	return int64(write) <= room
}

// needsCompaction reports whether to delete old revisions now, because many are likely or,
// after a while, possible. etcd itself always keeps the last keepRevisions.
func (u usage) needsCompaction(afterWhile bool) bool {
	return u.inUse >= u.quota/4 && u.inUse-u.afterCompaction >= u.quota/8 || afterWhile && u.inUse >= u.quota/8
}

// isSparse reports whether the file would become much smaller if it was
// defragmented.
func (u usage) isSparse() bool { return u.size-u.inUse >= max(u.quota/8, u.inUse) }

// paddingEntries returns how many empty entries to add to the log. etcd drops entries by
// their number, whatever their size, and keeps the last ones in memory, too. So
// when few entries have many bytes, others must follow.
func paddingEntries(entries uint64, bytes int64) int {
	if bytes < logBytes || entries > 2*logEntries {
		return 0
	}
	return int(2*logEntries - entries)
}
