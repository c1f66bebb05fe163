package wanted

import (
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/clock"
)

// Traced returns m.Lineage, the list of the model's past loads, rollbacks and other replacements, brought up to date.
// Each replacement begins a new epoch, and e is the current epoch in the model's manifest. The result includes an entry
// for the replacement that began e, unless a replacement is still under way.
func (m Model) Traced(e manifest.Epoch, now time.Time) versions.Lineage {
	if m.Paused() || m.Source != nil {
		return m.Lineage
	}
	r := activity.Replacement{Time: clock.Limit(e.Began(), now), Model: m.ID, Epoch: e.Number}
	last := m.Lineage.Latest()
	switch {
	case last.Model == "" && (e.Number == 0 || m.Versions.Last == 0):
		// No version was archived before this epoch, so the first entry in the model's list of replacements needs no
		// time or cause.
		r.Time = time.Time{}
	case m.Restored != "" && m.Loaded == nil && e.Cause == manifest.Backup && e.Began().After(last.Time):
		r.Cause = versions.Restore
	case last.Model != "" && last.Model != m.ID:
		// The last entry is for a model with another ID. So m was promoted by release 1.4.0, which does not record
		// promotions.
		r.Time, r.Cause = now, versions.Promote
	case e.Cause == manifest.Clear:
		r.Cause = versions.Clear
	case e.Cause == manifest.Configuration:
		r.Cause = versions.Update
	case e.Cause == manifest.Backup && m.Loaded != nil && m.Loaded.isRollback() && m.Loaded.Epoch == e.Number:
		r.Cause, r.From = versions.Rollback, m.Loaded.Version
	default:
		r.Cause = versions.Load
	}
	return m.Lineage.With(r)
}
