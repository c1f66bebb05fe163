// Package saverecord records which model files belong to the latest save with an id, so that the method load restores that save
// and no other. A server that was offline during a save still has its file of an earlier save.
//
// The record is in the coordination service, because model files keep the original's format, and because the latest files may all
// be on offline servers. Except for Store, the package consists of pure functions.
package saverecord

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/clock"
)

// File identifies a model file. The zero value is no file.
type File struct {
	Name string `json:"name"`
	Time int64  `json:"time"` // as in modelfile.System
	Sum  uint32 `json:"sum"`  // the checksum in its header
}

// sameContent reports whether two files are copies of each other.
func (f File) sameContent(other File) bool { return f.Time == other.Time && f.Sum == other.Sum }

// Part is the file of one server in a save.
type Part struct {
	Server string `json:"server"` // its id in the roster
	// File is zero if the server ran a release before 1.8.0, which recorded no saves. Any file of that server then counts.
	File   File   `json:"file,omitzero"`
	Mixes  uint64 `json:"mixes,omitempty"`  // the number of MIX rounds of the server's model in its epoch
	Layout uint64 `json:"layout,omitempty"` // the ring's version at which the server's layout began
	// Model is the changes.ModelVersion.Name of the server's model, or 0 if that is not known. Servers that could not reach each
	// other can have the same number of Mixes, but different models.
	Model uint64 `json:"model,omitempty"`
	// Numbered is set if the server was called as part of a save of all servers.
	Numbered bool `json:"numbered,omitempty"`
	// Missed is set if the server was offline when another server added a later part.
	Missed bool `json:"missed,omitempty"`
}

// Save is the latest save with an id. Its methods do not change their receiver.
type Save struct {
	ID     string `json:"id"`
	Number uint64 `json:"number,omitempty"` // the highest Call.Number so far
	Epoch  uint64 `json:"epoch,omitempty"`
	Parts  []Part `json:"parts"`
	// Superseded has the files of earlier saves with this id that no later save has overwritten, oldest first.
	Superseded []File `json:"superseded,omitempty"`

	// Roster and Ring are those of the manifest when the last part was written.
	Roster map[string]manifest.Member `json:"roster"`
	Ring   manifest.Ring              `json:"ring,omitzero"`
}

// Call is a call of the method save that one server has executed.
type Call struct {
	Server string
	File   File
	// Number is equal for the calls by which a proxy or jubactl saves all servers, and grows from one such save to
	// the next. It is 0 if a client has called this server directly.
	Number       uint64
	Epoch, Mixes uint64 // as in the server's changes.ModelVersion
	Model        uint64 // the changes.ModelVersion.Name of the server's model, or 0 if unknown

	Manifest manifest.Manifest
	Running  manifest.Servers // the registered members
	Divided  bool             // whether each server has data that the others lack, even after a MIX
}

// Add returns s updated with the file that the call c has written.
func (s Save) Add(c Call) Save {
	own := func(p Part) bool { return p.Server == c.Server || p.File.Name == c.File.Name }
	hasPart := slices.ContainsFunc(s.Parts, own)
	if c.Number != 0 && c.Number < s.Number && !hasPart {
		return s.superseding([]File{c.File}) // a delayed call, whose server has missed the later save
	}

	earlier := s.files()
	s.Parts = slices.DeleteFunc(s.remaining(c, hasPart), own)
	s.Parts = append(s.Parts, Part{
		Server: c.Server, File: c.File, Mixes: c.Mixes, Model: c.Model,
		Layout: c.Manifest.Ring.Layout().Since, Numbered: c.Number != 0,
	})

	s.Number = max(s.Number, c.Number)
	s.Epoch = c.Epoch
	s.Roster, s.Ring = c.Manifest.Roster, c.Manifest.Ring
	return s.superseding(earlier)
}

// merge returns the later of two saves that different clusters have made with the same id, and marks the files of the earlier
// save as superseded.
func (s Save) merge(other Save, now time.Time) Save {
	if s.precedes(other, now) {
		s, other = other, s
	}

	earlier := slices.Concat(s.Superseded, other.Superseded, other.files())
	slices.SortStableFunc(earlier, func(a, b File) int { return cmp.Compare(a.rank(now), b.rank(now)) })
	return s.superseding(earlier)
}

// precedes reports whether s is earlier than other, a save of another cluster. If one save supersedes the other's files, that
// decides. Otherwise their times do, because direct calls have no numbers.
func (s Save) precedes(other Save, now time.Time) bool {
	superseded := slices.ContainsFunc(s.files(), other.Supersedes)
	supersedes := slices.ContainsFunc(other.files(), s.Supersedes)
	if superseded != supersedes {
		return superseded
	}
	return cmp.Or(cmp.Compare(s.rank(now), other.rank(now)), cmp.Compare(s.Number, other.Number)) < 0
}

// rank returns the highest rank of the save's files. A save without any precedes all others.
func (s Save) rank(now time.Time) int64 {
	highest := int64(math.MinInt64)
	for _, f := range s.files() {
		highest = max(highest, f.rank(now))
	}
	return highest
}

// rank orders files by time. Files dated in the future come first, because they were saved before the clock was corrected.
func (f File) rank(now time.Time) int64 {
	if clock.InFuture(time.Unix(f.Time, 0), now) {
		return math.MinInt64 + f.Time
	}
	return f.Time
}

// time returns the Unix time of the save's newest file.
func (s Save) time() (newest int64) {
	for _, p := range s.Parts {
		newest = max(newest, p.File.Time)
	}
	return newest
}

// files returns the recorded files of the save's parts.
func (s Save) files() (all []File) {
	for _, p := range s.Parts {
		if p.File != (File{}) {
			all = append(all, p.File)
		}
	}
	return all
}

// maxSuperseded limits Save.Superseded, which would otherwise grow with each address that a server has ever had.
const maxSuperseded = 32

// superseding returns s with the files in earlier added to Superseded. Of several files with one name, it keeps only the last,
// which has overwritten the others.
func (s Save) superseding(earlier []File) Save {
	var kept []File
	for _, f := range slices.Concat(s.Superseded, earlier) {
		kept = slices.DeleteFunc(kept, func(other File) bool { return other.Name == f.Name })
		overwritten := slices.ContainsFunc(s.Parts, func(p Part) bool { return p.File.Name == f.Name })
		if !overwritten {
			kept = append(kept, f)
		}
	}

	s.Superseded = kept[max(len(kept)-maxSuperseded, 0):]
	return s
}

// Supersedes reports whether a file is left over from an earlier save. A copy with another name is not: a user has made it.
func (s Save) Supersedes(f File) bool { return slices.Contains(s.Superseded, f) }

// remaining returns a copy of the parts that belong to the same save as a call. hasPart is set if the call's server has one.
func (s Save) remaining(c Call, hasPart bool) []Part {
	// An inherited save has only servers of another cluster, whose epoch may have the same number.
	sameCluster := slices.ContainsFunc(slices.Collect(maps.Keys(s.Roster)), c.Manifest.Has)
	if c.Number > s.Number || c.Epoch != s.Epoch || !sameCluster {
		return nil
	}
	parts := slices.Clone(s.Parts)
	if c.Number != 0 {
		return parts
	}

	// A script may be saving one server after the other. Nothing says where it has begun, or whether it will continue.
	for i, p := range parts {
		parts[i].Missed = p.Missed || !c.Running.Has(p.Server)
	}
	if c.Divided {
		return parts
	}

	// Each file has the whole model. So keep an older file only if it may be from the same pass of a script over the servers.
	return slices.DeleteFunc(parts, func(p Part) bool { return p.Mixes < c.Mixes && (hasPart || p.Numbered || p.Missed) })
}

// loadable returns the parts that a load may use.
//
// The part of a server that was offline is probably from an earlier run of a script. But a script may also stop each server after
// saving it, and then the other parts lack its data.
func (s Save) loadable(divided bool) []Part {
	present := slices.DeleteFunc(slices.Clone(s.Parts), func(p Part) bool { return p.Missed })
	if divided && len(s.lacking(present)) == 0 {
		return present
	}
	return s.Parts
}

// lacking returns the sorted ids of the members that have no part in parts. It returns nil if parts have all data of a
// partitioned model anyway.
func (s Save) lacking(parts []Part) []string {
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Roster)), func(id string) bool {
		return slices.ContainsFunc(parts, func(p Part) bool { return p.Server == id })
	})

	// The ring only says where the copies are in the files that were written under its layout.
	keysMoved := slices.ContainsFunc(parts, func(p Part) bool { return p.Layout != s.Ring.Layout().Since })
	saved := manifest.Manifest{Roster: s.Roster, Ring: s.Ring}
	if len(parts) > 0 && !keysMoved && saved.Dispensable(missing) {
		return nil
	}
	return missing
}
