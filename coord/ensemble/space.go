package ensemble

import "time"

// This file decides when a member frees disk space. The database keeps old revisions of its keys until it is compacted.
// Their space can then be reused, but the file only becomes smaller when it is defragmented. The write-ahead log takes
// space too, because it contains all recent writes.

const (
	// defaultQuota is the maximum size of an ensemble's data. A large cluster needs
	// some megabytes.
	defaultQuota = 128 << 20

	// defaultDefragmentAfter is how long space in the database file must have been unused before a member defragments
	// the file. The member waits that long because it is blocked while it defragments.
	defaultDefragmentAfter = 5 * time.Minute

	// maxSmallWriteBytes is the size up to which a write counts as small, so that it may exceed the quota; see
	// databaseUsage.hasRoomFor.
	maxSmallWriteBytes = 4 << 10

	// logEntriesPerSnapshot is the number of log entries after which etcd takes a snapshot and drops older entries. It
	// is also the largest number of entries that a member replays when it restarts.
	logEntriesPerSnapshot = 1000

	// logPaddingThreshold is the total size in bytes of recent log entries at which no-op entries are appended to the
	// Raft log. etcd limits the log by the number of entries, not by their size, so this makes it drop the large
	// entries sooner.
	logPaddingThreshold = 32 << 20
)

// databaseUsage describes how full a member's database is, in bytes.
type databaseUsage struct {
	quota int64

	// size is the size of the database file, of which inUse is occupied.
	size  int64
	inUse int64

	// inUseAfterCompaction is the value of inUse after the last compaction.
	inUseAfterCompaction int64
}

// hasRoomFor reports whether there is room for a write of the given size. Small writes, such as locks and
// registrations, may exceed the quota by an eighth.
func (u databaseUsage) hasRoomFor(write int) bool {
	room := u.quota - u.inUse
	if write <= maxSmallWriteBytes {
		room += u.quota / 8
	}
	return int64(write) <= room
}

// needsCompaction reports whether to delete old revisions now, because the data has grown much since the last
// compaction. The caller sets periodicCheckDue at regular intervals, so that old revisions are also deleted without
// such growth. etcd's automatic compaction is not enough, because it always keeps the last keepRevisions revisions.
func (u databaseUsage) needsCompaction(periodicCheckDue bool) bool {
	hasGrown := u.inUse >= u.quota/4 && u.inUse-u.inUseAfterCompaction >= u.quota/8
	isOccasionalDue := periodicCheckDue && u.inUse >= u.quota/8
	return hasGrown || isOccasionalDue
}

// isWorthDefragmenting reports whether the file would become much smaller if it was
// defragmented.
func (u databaseUsage) isWorthDefragmenting() bool { return u.size-u.inUse >= max(u.quota/8, u.inUse) }

// raftLogPaddingCount returns how many no-op entries to append to the Raft log, which has recently grown by entryCount
// entries with totalBytes bytes. etcd keeps a fixed number of recent entries, whatever their size, on disk and in
// memory. So a few large entries must be pushed out by small ones.
func raftLogPaddingCount(entryCount uint64, totalBytes int64) int {
	if totalBytes < logPaddingThreshold || entryCount > 2*logEntriesPerSnapshot {
		return 0
	}
	return int(2*logEntriesPerSnapshot - entryCount)
}
