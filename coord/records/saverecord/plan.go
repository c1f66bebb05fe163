package saverecord

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// Holder is a registered server, with the model file that it has for the id of a save.
type Holder struct {
	manifest.Server
	File File  // zero if there is an error
	Err  error // why it has no usable file
}

func (h Holder) hasFile() bool { return h.File != File{} }

// Load describes a call of the method load.
type Load struct {
	Save     Save     // the recorded save; it has no parts if there is none
	Holders  []Holder // the first one has received the call
	Manifest manifest.Manifest
	Divided  bool // whether each server has data that the others lack, even after a MIX
	Relayed  bool // a proxy has sent the call to all servers
}

// Plan says which servers load their files. The others get the model from them.
type Plan struct {
	Holders []Holder

	time     int64 // when the save was made, in Unix seconds
	load     Load
	recorded bool            // whether the files are those of load.Save
	parts    map[string]Part // the part that each holder has, by the holder's id
}

// tolerance is the number of seconds within which servers write the files of one save.
const tolerance = 10

// Near reports whether two files with the Unix times a and b were written so close together that they probably belong to the same
// save. It only matters for files that are not in the record of saves.
func Near(a, b int64) bool { return max(a-b, b-a) <= tolerance }

// Plan chooses the files of the latest save.
func (l Load) Plan() Plan {
	changed := slices.DeleteFunc(slices.Clone(l.Holders), func(h Holder) bool { return !l.Save.isOverwritten(h) })
	if len(l.Save.Parts) > 0 {
		if plan := l.recordedPlan(); !l.prefers(changed, plan) {
			return plan
		}
	}

	switch {
	case l.Divided:
		return l.planForAll(changed)
	case len(changed) > 0:
		return l.planAround(changed)
	}
	return l.planAround(l.Holders)
}

// prefers reports whether to load the files in changed, which have replaced recorded files, instead of the recorded save. A file
// older than that save may just be from a restored disk. It is only used if a client has called its server directly, or if so
// many files were replaced that the recorded save is incomplete.
func (l Load) prefers(changed []Holder, recorded Plan) bool {
	if len(changed) == 0 {
		return false
	}

	newer := slices.ContainsFunc(changed, func(h Holder) bool { return h.File.Time >= recorded.time })
	called := !l.Relayed && !l.Divided && changed[0].ID == l.Holders[0].ID
	gone := recorded.Check(func(string) error { return nil }) != nil
	return newer || called || gone
}

// isOverwritten reports whether a holder's file is neither a part of the save nor left over from an earlier one. A user has
// then put it there, or a server has saved it without the coordination service.
func (s Save) isOverwritten(h Holder) bool {
	known := slices.ContainsFunc(s.Parts, func(p Part) bool { return p.File.sameContent(h.File) })
	if len(s.Parts) == 0 || !h.hasFile() || known || s.Supersedes(h.File) {
		return false
	}

	if slices.ContainsFunc(s.Parts, func(p Part) bool { return p.File.Name == h.File.Name }) {
		return true
	}
	if i := slices.IndexFunc(s.Parts, func(p Part) bool { return p.Server == h.ID }); i >= 0 {
		return s.Parts[i].File != File{}
	}

	// A member without a part has missed the save. Its file may be older than the record, unless the record knows another
	// file that it has kept.
	_, wasMember := s.Roster[h.ID]
	keptAnother := slices.ContainsFunc(s.Superseded, func(f File) bool { return f.Name == h.File.Name })
	return !wasMember || keptAnother
}

// recordedPlan finds a holder for as many parts of the save as possible.
func (l Load) recordedPlan() Plan {
	plan := Plan{time: l.Save.time(), load: l, recorded: true, parts: map[string]Part{}}
	wanted := l.Save.loadable(l.Divided)
	assign := func(has func(Holder, Part) bool) {
		for _, h := range l.Holders {
			_, busy := plan.parts[h.ID]
			i := slices.IndexFunc(wanted, func(p Part) bool { return has(h, p) })
			if !busy && h.Err == nil && i >= 0 {
				plan.parts[h.ID] = wanted[i]
				wanted = slices.Concat(wanted[:i], wanted[i+1:])
			}
		}
	}
	assign(func(h Holder, p Part) bool { return h.ID == p.Server && plan.isOwnPart(h, p) })
	assign(func(h Holder, p Part) bool { return h.File.sameContent(p.File) }) // files move with their folders

	// Skip files that are based on an older or different MIX result: in an unpartitioned model, their updates do not fit the
	// base.
	base := basePart(slices.Collect(maps.Values(plan.parts)))
	for _, h := range l.Holders {
		p, found := plan.parts[h.ID]
		diverged := p.Model != 0 && p.Model != base.Model
		superseded := !l.Divided && p.File != File{} && (p.Mixes < base.Mixes || diverged)
		if found && !superseded {
			plan.Holders = append(plan.Holders, h)
		}
	}
	return plan
}

// basePart returns the part whose MIX result a load continues with: the latest, with ties going to the result that most servers
// share. Later rounds of MIX only exchange differences, so servers that load different results would never agree.
func basePart(parts []Part) Part {
	if len(parts) == 0 {
		return Part{}
	}

	sharers := map[uint64]int{}
	for _, p := range parts {
		if p.Model != 0 {
			sharers[p.Model]++
		}
	}
	return slices.MaxFunc(parts, func(a, b Part) int {
		return cmp.Or(cmp.Compare(a.Mixes, b.Mixes), cmp.Compare(sharers[a.Model], sharers[b.Model]), cmp.Compare(b.Server, a.Server))
	})
}

// isOwnPart reports whether a server still has the file that it has written for a part.
func (p Plan) isOwnPart(h Holder, part Part) bool {
	if part.File == (File{}) {
		return p.load.Divided || Near(h.File.Time, p.time)
	}
	return h.File.sameContent(part.File)
}

// planAround plans the load of an unpartitioned model from the files whose times are near that of one candidate: the server that
// a client has called directly, or else the one with the newest file.
func (l Load) planAround(candidates []Holder) Plan {
	first := slices.MaxFunc(candidates, func(a, b Holder) int { return cmp.Compare(a.File.Time, b.File.Time) })
	if called := l.Holders[0]; !l.Relayed && called.hasFile() && candidates[0].ID == called.ID {
		first = called
	}

	plan := Plan{load: l, time: first.File.Time}
	if !first.hasFile() {
		return plan
	}
	plan.Holders = []Holder{first}
	for _, h := range l.Holders {
		fits := h.Err == nil && Near(h.File.Time, plan.time)
		if fits && !plan.uses(h) {
			plan.Holders = append(plan.Holders, h)
		}
	}
	return plan
}

// planForAll takes the file of every server of a partitioned model, because no record says which rows each file has.
//
// One changed file may be a part that a user has repaired. Several are probably from a save that could not be recorded, so files
// that are much older than all changed files are left out.
func (l Load) planForAll(changed []Holder) Plan {
	plan := Plan{load: l}
	for _, h := range l.Holders {
		contemporary := func(other Holder) bool { return other.File.Time <= h.File.Time+tolerance }
		outdated := len(changed) > 1 && !slices.ContainsFunc(changed, contemporary)
		if h.Err == nil && !outdated && !plan.uses(h) {
			plan.Holders = append(plan.Holders, h)
		}
	}
	return plan
}

// uses reports whether the plan has a server or its file. Servers that share a folder can find the same file.
func (p Plan) uses(h Holder) bool {
	return slices.ContainsFunc(p.Holders, func(other Holder) bool {
		return other.ID == h.ID || other.File.Name == h.File.Name
	})
}

// MissingError says that a load lacks the file of a server.
type MissingError struct {
	Address string
	Cause   error
}

func (e *MissingError) Error() string {
	remedy := "To divide a backup or the files of all servers among the running ones, use jubatus cluster load"
	if errors.Is(e.Cause, ErrAway) {
		remedy = "Start that server, and call load again. " + remedy
	}
	return fmt.Sprintf("nothing was loaded, because the data of the server %s would be missing: %v. %s", e.Address, e.Cause, remedy)
}

func (e *MissingError) Unwrap() error { return e.Cause }

// The causes of a MissingError, besides Holder.Err.
var (
	ErrAway      = errors.New("it is away")
	errOtherSave = errors.New("it has no file of the latest save with this id")
	errNoOwner   = errors.New("it would own keys that are in the files of others")
)

// Check returns a *MissingError unless the plan's files make up the whole save. The function failed returns why the holder with
// an id cannot load its file, or nil.
func (p Plan) Check(failed func(id string) error) error {
	l := p.load
	usable := slices.DeleteFunc(slices.Clone(p.Holders), func(h Holder) bool { return failed(h.ID) != nil })
	if !l.Divided && len(usable) > 0 {
		return nil
	}

	// Keys with a single copy never move, so every member must already be an owner.
	for _, id := range slices.Sorted(maps.Keys(l.Manifest.Roster)) {
		if l.Manifest.Ring.Copies == 1 && !l.Manifest.Owner(id) {
			return &MissingError{Address: l.Manifest.Roster[id].Address, Cause: errNoOwner}
		}
	}
	if missing := p.lacking(usable); len(missing) > 0 {
		return p.explain(missing, failed)
	}

	slices.SortFunc(usable, func(a, b Holder) int { return cmp.Compare(a.ID, b.ID) }) // so that all servers return the same error
	if i := slices.IndexFunc(usable, p.ownsOtherKeys); i >= 0 {
		return &MissingError{Address: usable[i].Identity.Addr(), Cause: errNoOwner}
	}
	return nil
}

// ownsOtherKeys reports whether keys have a single copy, and h has another ring position than the server that wrote its file. For
// example, a clear gives keys to a server that had none during the save.
func (p Plan) ownsOtherKeys(h Holder) bool {
	then, now := p.load.Save.Ring, p.load.Manifest.Ring
	known := p.recorded && then.Copies == 1 && now.Copies == 1
	ownsAll := len(now.Layout().Tokens) == 1
	return known && !ownsAll && then.Layout().Tokens[p.parts[h.ID].Server] != now.Layout().Tokens[h.ID]
}

// lacking returns the ids of the servers whose files are needed in addition to those of the usable holders.
func (p Plan) lacking(usable []Holder) (ids []string) {
	l := p.load
	if p.recorded {
		var parts []Part
		for _, h := range usable {
			parts = append(parts, p.parts[h.ID])
		}
		if l.Divided {
			ids = l.Save.lacking(parts)
		} else {
			ids = []string{l.Save.Parts[len(l.Save.Parts)-1].Server}
		}
		if l.Manifest.Ring.Copies != 1 {
			return ids
		}
	}

	for _, h := range l.Holders {
		ids = append(ids, h.ID)
	}
	ids = slices.AppendSeq(ids, maps.Keys(l.Manifest.Roster))
	return slices.DeleteFunc(ids, func(id string) bool {
		return slices.ContainsFunc(usable, func(h Holder) bool { return h.ID == id })
	})
}

// explain returns the error for the first server in missing that has written a part, or else for the first server in missing.
func (p Plan) explain(missing []string, failed func(id string) error) error {
	l := p.load
	hasPart := func(id string) bool {
		return slices.ContainsFunc(l.Save.Parts, func(part Part) bool { return part.Server == id })
	}
	id := missing[max(slices.IndexFunc(missing, hasPart), 0)]

	i := slices.IndexFunc(l.Holders, func(h Holder) bool { return h.ID == id })
	if i < 0 {
		address := cmp.Or(l.Manifest.Roster[id].Address, l.Save.Roster[id].Address, id)
		if p.recorded && !hasPart(id) {
			return &MissingError{Address: address, Cause: errOtherSave}
		}
		return &MissingError{Address: address, Cause: ErrAway}
	}

	h := l.Holders[i]
	return &MissingError{Address: h.Identity.Addr(), Cause: cmp.Or(h.Err, failed(id), errOtherSave)}
}
