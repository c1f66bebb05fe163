package durable

import (
	"cmp"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/metrics"
)

var (
	restoredRatio = metrics.Gauge("jubatus_restored_ratio",
		"How much of the journal the server has replayed to restore its model, from 0 to 1.")
	checkpointTime = metrics.Gauge("jubatus_checkpoint_timestamp_seconds",
		"Time when the last checkpoint was written.")
	checkpointSize = metrics.Gauge("jubatus_checkpoint_bytes",
		"Size of the last checkpoint.")
	checkpointDuration = metrics.Gauge("jubatus_checkpoint_duration_seconds",
		"Time that it took to write the last checkpoint; 0 if the server has not written any.")
	checkpointPause = metrics.Gauge("jubatus_checkpoint_pause_seconds",
		"Time for which calls that change the model waited for the last checkpoint, usually below 0.02.")
	journalSize = metrics.Gauge("jubatus_journal_bytes",
		"Size of the journal since the last checkpoint, which is replayed after a restart. Usually below 300 MB.")
	journalSyncs = metrics.Counter("jubatus_journal_syncs_total",
		"Times that the journal was synced to the disk.")
	journalSyncDuration = metrics.Counter("jubatus_journal_sync_duration_seconds_total",
		"Time that syncs of the journal took, usually a few milliseconds each.")
	replayFailures = metrics.Counter("jubatus_replay_failures_total",
		"Calls that succeeded when they were made, but failed when the journal was replayed, so that the model lacks them.")
	journalFailing = metrics.Gauge("jubatus_journal_failing",
		"1 while the journal cannot be written, so that the server learns nothing, and 0 otherwise.")
	singleCopy = metrics.Gauge("jubatus_single_copy",
		"1 while the server answers updates that no other machine has stored. Rows, graphs and keys have owners instead.")
	holderFailing = metrics.Gauge("jubatus_holder_failing",
		"1 while the server refuses updates, because no other machine stores their second copy.")
)

// Ready returns an error that describes the progress while the model is being restored.
func (s *Store) Ready() error {
	if s.restored.Load() {
		return nil
	}
	return cmp.Or(s.pendingOpenError(), s.restorer.replayInProgressError())
}

func (s *Store) pendingOpenError() error {
	if p := s.openError.Load(); p != nil && s.last.Load() == nil {
		return *p
	}
	return nil
}

// Status calls set with the store's entries of get_status.
func (s *Store) Status(set func(key, value string)) {
	set("state", s.Dir)
	set("sync", string(s.Sync))
	if err := s.Ready(); err != nil {
		set("state_error", err.Error())
		return
	}
	text := ""
	if err := s.journalError(); err != nil {
		text = err.Error()
	}
	set("state_error", text)
	if err := s.singleCopy(); err != nil {
		set("single_copy", err.Error())
	}
	if err := s.holderFailure(); err != nil {
		set("holder_error", err.Error())
	}
	number := func(key string, n int64) { set(key, strconv.FormatInt(n, 10)) }
	last, stats := s.last.Load(), s.journal.Stats()
	number("last_checkpoint", last.at.Unix())
	number("checkpoint_bytes", last.size)
	set("checkpoint_seconds", strconv.FormatFloat(last.took.Seconds(), 'f', 3, 64))
	set("checkpoint_pause_seconds", strconv.FormatFloat(last.updatePause.Seconds(), 'f', 3, 64))
	number("journal_records", int64(stats.Next-last.nextRecord))
	number("journal_bytes", stats.Bytes-last.journalBytes)
	number("replay_failures", s.restorer.lostCalls.Load())
	number("journal_syncs", stats.Syncs)
	set("journal_sync_seconds", strconv.FormatFloat(stats.Took.Seconds(), 'f', 3, 64))
}

// Metrics reports the store's metrics to Prometheus.
func (s *Store) Metrics(set metrics.Set) {
	if !s.restored.Load() {
		ratio := 0.0
		if p := s.restorer.progress.Load(); p != nil {
			ratio = float64(p.Done) / float64(p.Total)
		}
		set(restoredRatio, ratio)
		set(journalFailing, metrics.Flag(s.pendingOpenError() != nil))
		return
	}
	set(restoredRatio, 1)
	last, stats := s.last.Load(), s.journal.Stats()
	set(checkpointTime, float64(last.at.UnixMilli())/1000)
	set(checkpointSize, float64(last.size))
	set(checkpointDuration, last.took.Seconds())
	set(checkpointPause, last.updatePause.Seconds())
	set(journalSize, float64(stats.Bytes-last.journalBytes))
	set(journalSyncs, float64(stats.Syncs))
	set(journalSyncDuration, stats.Took.Seconds())
	set(replayFailures, float64(s.restorer.lostCalls.Load()))
	set(journalFailing, metrics.Flag(s.journalError() != nil))
	if s.outbox != nil {
		set(singleCopy, metrics.Flag(s.singleCopy() != nil))
		set(holderFailing, metrics.Flag(s.holderFailure() != nil))
	}
}

// RefusesUpdates reports whether updates fail at present, because the journal cannot record them, or no holder stores them.
func (s *Store) RefusesUpdates() bool {
	if s.Ready() != nil {
		return true
	}
	journalRefuses := !s.BestEffort && s.journalError() != nil // a best-effort journal lets updates pass
	return journalRefuses || s.holderFailure() != nil
}
