package versions

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// This file decides from which version a model descends.

// Replacement is a moment at which another model took the place of the one that answered.
type Replacement struct {
	Time  time.Time `json:"time"`
	Cause string    `json:"cause,omitempty"` // as in Version; empty if the model is the first
	From  uint64    `json:"from,omitempty"`  // the target of a rollback; 0 if that was a file for which the disk had no room
	// Model and Epoch identify the new model. The first is the id of a wanted one.
	Model string `json:"model,omitempty"`
	Epoch uint64 `json:"epoch"`
}

// Lineage has the latest replacements in a history, the oldest first.
type Lineage []Replacement

// maxReplacements bounds a lineage, which is a part of the record of wanted models.
const maxReplacements = 50

// With returns the lineage after a replacement, unless it ends with that model already.
func (l Lineage) With(r Replacement) Lineage {
	if len(l) > 0 && l.Latest().Model == r.Model && l.Latest().Epoch == r.Epoch {
		return l
	}
	return append(slices.Clone(l[max(len(l)+1-maxReplacements, 0):]), r)
}

// Latest returns the replacement with which the present model has begun. It is zero if there is none.
func (l Lineage) Latest() Replacement {
	if len(l) == 0 {
		return Replacement{}
	}
	return l[len(l)-1]
}

// precedes reports whether a version has the model that a replacement has brought, or a later state of that.
func (r Replacement) precedes(e Entry) bool {
	if e.Imported() {
		return false
	}
	first := r.Cause == ""
	keptSince := e.State.Epoch == r.Epoch && e.Time.After(r.Time)
	return first || keptSince
}

// lacksVersion reports whether a replacement has brought a trained model from outside, and none of some versions has that.
func (r Replacement) lacksVersion(entries []Entry) bool {
	trained := slices.Contains([]string{Load, Restore, Promote, Rollback}, r.Cause)
	return trained && r.From == 0 && !slices.ContainsFunc(entries, r.precedes)
}

// At returns the latest of some ascending entries from which the model at a time has descended.
func (l Lineage) At(entries []Entry, t time.Time) (Entry, error) {
	var origin Replacement
	for _, r := range l {
		if !r.Time.After(t) {
			origin = r
		}
	}
	until := slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Time.After(t) })
	for _, e := range slices.Backward(until) {
		if origin.precedes(e) {
			return e, nil
		}
	}
	if e, ok := Find(entries, origin.From); ok {
		return e, nil
	}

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

// ErrNone is the error for choosing among no versions.
var ErrNone = errors.New("there is no version yet")

// Last returns the version that "last" means among some ascending entries. That is the newest one with updates of clients,
// which after a clear or a load undoes it. If there is none since the latest rollback, it is the target of that, so that
// nothing discarded returns.
func (l Lineage) Last(entries []Entry) (Entry, error) {
	rollback := -1
	for i, r := range l {
		if r.Cause == Rollback {
			rollback = i
		}
	}

	sinceRollback := func(e Entry) bool {
		if rollback < 0 || l[rollback].precedes(e) {
			return true
		}
		replacedAgain := rollback < len(l)-1
		return replacedAgain && e.Cause != Rollback && e.Time.After(l[rollback].Time)
	}
	for _, e := range slices.Backward(entries) {
		if e.After == "" && sinceRollback(e) {
			return e, nil
		}
	}

	if rollback >= 0 {
		l = l[:rollback+1]
	}
	return l.At(entries, maxTime)
}

var maxTime = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// prioritized returns some ascending entries with the latest ancestor of the present model at the end, so that it is
// deleted last.
func (l Lineage) prioritized(entries []Entry) []Entry {
	ancestor, err := l.At(entries, maxTime)
	if err != nil {
		return entries
	}
	return append(slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Number == ancestor.Number }), ancestor)
}

// Public returns what users see of some ascending entries.
func (l Lineage) Public(entries []Entry) []Version {
	ancestors := map[uint64]bool{}
	for t := maxTime; ; {
		e, err := l.At(entries, t)
		if err != nil || ancestors[e.Number] {
			break
		}
		ancestors[e.Number] = true
		if e.Imported() {
			break
		}
		t = e.Time.Add(-time.Nanosecond)
	}
	all := make([]Version, len(entries))
	for i, e := range entries {
		all[i] = e.Version
		all[i].Discarded = !ancestors[e.Number]
	}
	return all
}

// Base returns the examples with which an epoch has begun, as far as some versions show that.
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

// Lineage returns that of a history, as far as this machine knows it.
func (s Store) Lineage(id string) (l Lineage) {
	text, _ := files.Read(filepath.Join(s.folder(id), lineageFile), maxEntry) // most models have never been replaced
	if json.Unmarshal(text, &l) != nil {
		return nil
	}
	return l
}

// SetLineage stores that of a history.
func (s Store) SetLineage(id string, l Lineage) error {
	same := func(a, b Replacement) bool { return a.Model == b.Model && a.Epoch == b.Epoch }
	if slices.EqualFunc(s.Lineage(id), l, same) {
		return nil
	}
	if err := cmp.Or(checkID(id), files.MkdirAll(s.folder(id))); err != nil {
		return err
	}
	text, _ := json.Marshal(l) // it has only strings, integers and times
	return files.Replace(filepath.Join(s.folder(id), lineageFile), text)
}
