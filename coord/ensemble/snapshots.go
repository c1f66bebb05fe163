package ensemble

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/files"
)

const (
	// snapshotDir contains copies of the database, for when all members are lost.
	snapshotDir = "snapshots"

	snapshotPeriod     = 12 * time.Hour
	firstSnapshotDelay = 10 * time.Minute // from a member's start to its first snapshot
	snapshotCount      = 4
)

// isSnapshotDue reports whether it is time for another snapshot of the database. newest is the time of the last one, or
// zero, and started is when the member started.
func isSnapshotDue(now, newest, started time.Time) bool {
	if newest.IsZero() {
		return now.Sub(started) >= firstSnapshotDelay
	}
	return now.Sub(newest) >= snapshotPeriod
}

// listSnapshots returns the snapshots in dir, the oldest first, and the time of the newest. Snapshots dated in the
// future count as the oldest, because they were made before the clock was corrected.
func listSnapshots(dir string, now time.Time) (copies []string, newest time.Time) {
	var future, past []string
	for _, path := range files.Glob(dir, "*.db") {
		info, err := os.Stat(path)
		switch {
		case err != nil:
		case clock.InFuture(info.ModTime(), now):
			future = append(future, path)
		default:
			past = append(past, path)
			newest = info.ModTime()
		}
	}
	return append(future, past...), newest
}

// countSurplusSnapshots returns how many of the oldest snapshots to delete, given their sizes from oldest to newest. At
// most snapshotCount remain, with at most limit bytes, but the newest always stays.
func countSurplusSnapshots(sizes []int64, limit int64) int {
	kept := 0
	for i, size := range slices.Backward(sizes) {
		if limit -= size; kept > 0 && limit < 0 || kept == snapshotCount {
			return i + 1
		}
		kept++
	}
	return 0
}

// takeSnapshotIfDue copies the member's database if the last copy is at least snapshotPeriod old, or if there is none
// firstSnapshotDelay after the member's start. It then deletes old copies.
func (h *slotHost) takeSnapshotIfDue(ctx context.Context) error {
	now := time.Now()
	if !isSnapshotDue(now, h.lastSnapshot, h.child.started) {
		return nil
	}
	dir := h.folder.path(snapshotDir)
	copies, newest := listSnapshots(dir, now)

	// Check again with the time of the newest file, which an earlier process may have written.
	if !newest.IsZero() {
		h.lastSnapshot = clock.Anchor(newest, now)
		if !isSnapshotDue(now, h.lastSnapshot, h.child.started) {
			return nil
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("copy the database: %w", err)
	}

	// Set the time before copying, so that a copy that fails is not retried until the next period.
	h.lastSnapshot = now
	path := filepath.Join(dir, now.UTC().Format("20060102T150405.000")+".db")
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := downloadDatabase(ctx, h.certs, h.Slot, path); err != nil {
		return err
	}
	copies = append(copies, path)
	sizes := make([]int64, len(copies))
	for i, file := range copies {
		if info, err := os.Stat(file); err == nil {
			sizes[i] = info.Size()
		}
	}
	for _, old := range copies[:countSurplusSnapshots(sizes, h.quota)] {
		if err := os.Remove(old); err != nil {
			return fmt.Errorf("remove an old copy of the database: %w", err)
		}
	}
	return nil
}
