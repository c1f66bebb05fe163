package versions

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/files"
)

// This file decides from which versions a model descends.
//
// Versions alone cannot show that, because a rollback makes their history a tree:
//
//	1 ── 2 ── 3 ── 4        a rollback to 2 has discarded 3 and 4
//	      ╲
//	       5 ── 6 ── now    the ancestors are 6, 5, 2 and 1
//
// So a lineage records each replacement of the model. Between two replacements, each version descends from the one before it.

// Lineage has the latest replacements in a history, the oldest first. Successive ones differ in Model or Epoch.
// A lineage is never changed in place, because copies of a record share it.
type Lineage []activity.Replacement

// maxReplacements bounds a lineage, which is a part of the record of wanted models.
const maxReplacements = 50

// With returns the lineage after a replacement. It ignores one that the lineage already ends with, so callers can report
// the present model repeatedly.
func (l Lineage) With(r activity.Replacement) Lineage {
	if len(l) > 0 && sameModel(l.Latest(), r) {
		return l
	}

	dropped := max(len(l)+1-maxReplacements, 0)
	return append(slices.Clone(l[dropped:]), r)
}

// sameModel reports whether two replacements have brought the same model.
func sameModel(a, b activity.Replacement) bool { return a.Model == b.Model && a.Epoch == b.Epoch }

// Latest returns the replacement with which the present model has begun. It is zero if there is none.
func (l Lineage) Latest() activity.Replacement {
	if len(l) == 0 {
		return activity.Replacement{}
	}
	return l[len(l)-1]
}

// Misdated reports whether the lineage ends with a promotion that is dated in the future. No version would belong to the promoted
// model until then. It is false if even the oldest entry is in the future, because then now is probably wrong.
func (l Lineage) Misdated(entries []Entry, now time.Time) bool {
	r := l.Latest()
	clockIsBehind := len(entries) > 0 && clock.InFuture(entries[0].Time, now)
	return r.Cause == Promote && clock.InFuture(r.Time, now) && !clockIsBehind
}

// Redated returns the lineage with t as the time of its latest replacement. The lineage must not be empty.
func (l Lineage) Redated(t time.Time) Lineage {
	l = slices.Clone(l)
	l[len(l)-1].Time = t
	return l
}

// precedes reports whether e is a version of the model that r brought, in that state or a later one.
func precedes(r activity.Replacement, e Entry) bool {
	if e.Imported() {
		return false
	}

	// Nothing came before the first model. The zero Replacement stands for it if the lineage is empty.
	firstModel := r.Cause == ""
	// Other replacements begin a new epoch, but a model and its challenger can have the same one.
	keptSince := e.State.Epoch == r.Epoch && (r.Cause != Promote || e.Time.After(r.Time))
	return firstModel || keptSince
}

// lacksVersion reports whether a replacement has brought a trained model that none of the entries has. The archiver then
// stores it ahead of its schedule, because no rollback could return to it.
func lacksVersion(r activity.Replacement, entries []Entry) bool {
	trained := slices.Contains([]string{Load, Restore, Promote, Rollback}, r.Cause)
	wasVersion := r.From != 0
	return trained && !wasVersion && !slices.ContainsFunc(entries, func(e Entry) bool { return precedes(r, e) })
}

// At returns the latest version from which the model at a time has descended. The entries must be in ascending order.
func (l Lineage) At(entries []Entry, t time.Time) (Entry, error) {
	// Find the replacement that began the model of time t. A version of that model before t overrides a wrong replacement time.
	until := keptUntil(entries, t)
	var origin activity.Replacement
	for _, r := range l {
		follows := func(e Entry) bool { return precedes(r, e) }
		if !r.Time.After(t) || r.Cause != "" && slices.ContainsFunc(until, follows) {
			origin = r
		}
	}

	// Return that model's latest version. If it has none yet, return the target of the rollback that brought it.
	for _, e := range slices.Backward(until) {
		if precedes(origin, e) {
			return e, nil
		}
	}
	if e, ok := Find(entries, origin.From); ok {
		return e, nil
	}

	// An earlier version would be of another model, so the user has to ask for that by its number.
	when := t.Local().Format(time.DateTime)
	if t.Equal(maxTime) {
		when = "now"
	}
	switch {
	case len(entries) == 0:
		return Entry{}, ErrNone
	case len(until) == 0:
		return Entry{}, fmt.Errorf("there is no version from %s or earlier: the first is %d, of %s", when, entries[0].Number, entries[0].When())
	}
	return Entry{}, fmt.Errorf("no version has the model of %s, which began with the %s at %s. Version %d is from before that: to use it, give its number",
		when, origin.Cause, origin.Time.Local().Format(time.DateTime), until[len(until)-1].Number)
}

// keptUntil returns the prefix of the ascending entries that was kept up to time t. If wrong clocks have put their times out of
// order, it cuts where the fewest times are on the wrong side.
func keptUntil(entries []Entry, t time.Time) []Entry {
	var end, balance, best int
	for i, e := range entries {
		if e.Time.After(t) {
			balance--
		} else {
			balance++
		}
		if balance > best {
			end, best = i+1, balance
		}
	}
	return entries[:end]
}

// ErrNone is the error for choosing among no versions.
var ErrNone = errors.New("there is no version yet")

// Last returns the version that "--to last" selects. The entries must be in ascending order.
//
//   - Usually, that is the newest version.
//   - After a clear, a load or a promotion, it is the version from just before until there is a newer one, so "last" undoes the
//     command. The version that only records what such a command has brought does not count.
//   - After a rollback, it is the rollback's target until there is a newer version. So "last" never undoes a rollback.
func (l Lineage) Last(entries []Entry) (Entry, error) {
	rollback := -1 // the index of the latest rollback in l
	for i, r := range l {
		if r.Cause == Rollback {
			rollback = i
		}
	}

	sinceRollback := func(e Entry) bool {
		if rollback < 0 || precedes(l[rollback], e) {
			return true
		}

		// Versions of later models count, too. The lineage can lack an epoch that has ended at once, but epochs only grow.
		later := l[rollback+1:]
		inLaterEpoch := len(later) > 0 && e.State.Epoch > l[rollback].Epoch
		ofLaterModel := slices.ContainsFunc(later, func(r activity.Replacement) bool { return precedes(r, e) })
		keptByRollback := e.Cause == Rollback // such a version has the model that the rollback discarded
		return !keptByRollback && (inLaterEpoch || ofLaterModel)
	}
	for _, e := range slices.Backward(entries) {
		recordsReplacement := e.After != ""
		if !recordsReplacement && sinceRollback(e) {
			return e, nil
		}
	}

	// No version counts. Without the replacements after the latest rollback, At returns its target.
	if rollback >= 0 {
		l = l[:rollback+1]
	}
	return l.At(entries, maxTime)
}

// maxTime is later than all versions and replacements, so the model at that time is the present one.
var maxTime = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// prioritized returns ascending entries in the order in which they are deleted when the disk is short of space: the oldest
// first, and the latest ancestor of the present model last.
func (l Lineage) prioritized(entries []Entry) []Entry {
	ancestor, err := l.At(entries, maxTime)
	if err != nil {
		return entries
	}
	return append(slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Number == ancestor.Number }), ancestor)
}

// ancestors returns the numbers of the versions from which the current model descends: the versions since the latest replacement
// and, if that was a rollback, its target and the target's ancestors.
func (l Lineage) ancestors(entries []Entry) map[uint64]bool {
	found := map[uint64]bool{}
	for {
		origin := l.Latest()
		for _, e := range entries {
			if precedes(origin, e) {
				found[e.Number] = true
			}
		}

		at := slices.IndexFunc(entries, func(e Entry) bool { return e.Number == origin.From })
		if at < 0 {
			return found
		}
		target := entries[at]
		found[target.Number] = true
		if target.Imported() {
			return found
		}

		// Continue with the model that the target is a version of.
		entries = entries[:at]
		for !precedes(l.Latest(), target) {
			l = l[:len(l)-1]
		}
	}
}

// Public converts ascending entries to what users see. It marks as discarded those that the current model does not descend from.
func (l Lineage) Public(entries []Entry) []activity.Version {
	ancestors := l.ancestors(entries)
	all := make([]activity.Version, len(entries))
	for i, e := range entries {
		all[i] = e.Version
		all[i].Discarded = !ancestors[e.Number]
	}
	return all
}

// Base returns the number of examples with which an epoch has begun. That is known only after a rollback whose target is
// still among the entries, and 0 otherwise.
func (l Lineage) Base(entries []Entry, epoch uint64) uint64 {
	for _, r := range slices.Backward(l) {
		if r.Epoch == epoch {
			e, _ := Find(entries, r.From)
			return e.Examples
		}
	}
	return 0
}

const lineageFile = "lineage.json"

// Lineage returns this machine's copy of a history's lineage. It is empty if the file is missing or damaged.
func (s Store) Lineage(id string) (l Lineage) {
	text, _ := files.Read(filepath.Join(s.folder(id), lineageFile), maxEntry) // most models have never been replaced
	if json.Unmarshal(text, &l) != nil {
		return nil
	}
	return l
}

// SetLineage stores the lineage of a history, unless it has not changed.
func (s Store) SetLineage(id string, l Lineage) error {
	same := func(a, b activity.Replacement) bool { return sameModel(a, b) && a.Time.Equal(b.Time) }
	if slices.EqualFunc(s.Lineage(id), l, same) {
		return nil
	}

	if err := cmp.Or(checkID(id), files.MkdirAll(s.folder(id))); err != nil {
		return err
	}
	text, _ := json.Marshal(l) // it has only strings, integers and times
	return files.Replace(filepath.Join(s.folder(id), lineageFile), text)
}
