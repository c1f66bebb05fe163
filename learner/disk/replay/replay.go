// Package replay detects calls that fail when a journal is replayed, although they succeeded when
// they were made.
//
// A change is recorded before its call returns, so a journal also has calls that failed. Each of
// these is followed by a failure record, which has no method, and a fingerprint of the change as
// its arguments.
package replay

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// fingerprint identifies a change by its content, which survives when records are renumbered. Equal changes have equal
// fingerprints, so Audit counts the failures for each.
type fingerprint [8]byte

func fingerprintOf(c *engine.Change) (f fingerprint) {
	h := fnv.New64a()
	h.Write([]byte(c.Method)) // never fails
	h.Write(c.Args)
	binary.BigEndian.PutUint64(f[:], h.Sum64())
	return f
}

// recorder passes on the changes of one call, and remembers the last one.
type recorder struct {
	engine.Recorder
	last engine.Change
}

var recorders = sync.Pool{New: func() any { return new(recorder) }}

// Changed implements engine.Recorder.
func (r *recorder) Changed(c engine.Change) {
	if c.Method != "" {
		r.last = c
	}
	r.Recorder.Changed(c)
}

// Record executes a call and records its changes, as engine.Call.Record does. If the call fails or
// panics after a change, it adds a failure record.
func Record(to engine.Recorder, method string, number uint64, c *engine.Call, handle engine.Handler) error {
	r := recorders.Get().(*recorder)
	r.Recorder = to
	c.Record(r, method, number)
	failed := true
	defer func() {
		c.Recorded()
		if failed && r.last.Method != "" {
			f := fingerprintOf(&r.last)
			to.Changed(engine.Change{Args: f[:]})
		}
		*r = recorder{}
		recorders.Put(r)
	}()
	err := handle(c)
	failed = err != nil
	return err
}

// Audit compares the failures of one replay with those in the journal. The zero value is ready
// for use.
type Audit struct {
	recorded map[fingerprint]int // counts the journaled failures that the replay has not reproduced yet
	lost     map[string]*Loss    // by method
}

// Loss describes the calls of one method that fail only in the replay.
type Loss struct {
	Method string
	Calls  int
	First  uint64 // the record number of the first failed call
	Cause  error  // the error of the first failed call
}

func (l Loss) String() string {
	return fmt.Sprintf("calls of %s that fail when the journal is replayed: %d; the first is record %d: %.300s", l.Method, l.Calls, l.First, l.Cause)
}

// Note remembers c if it is a failure record. It must be called for each record before the replay begins.
func (a *Audit) Note(c *engine.Change) {
	if c.Method != "" || len(c.Args) != len(fingerprint{}) {
		return
	}
	if a.recorded == nil {
		a.recorded = make(map[fingerprint]int)
	}
	a.recorded[fingerprint(c.Args)]++
}

// Failed is called for each record whose replay has failed. audited reports whether its writer
// also wrote failure records.
func (a *Audit) Failed(number uint64, c *engine.Change, audited bool, cause error) {
	if f := fingerprintOf(c); a.recorded[f] > 0 {
		a.recorded[f]--
		return
	}
	if !audited && refusedByFirstRelease(cause) {
		return
	}
	if a.lost == nil {
		a.lost = make(map[string]*Loss)
	}
	if a.lost[c.Method] == nil {
		a.lost[c.Method] = &Loss{Method: c.Method, First: number, Cause: cause}
	}
	a.lost[c.Method].Calls++
}

// Losses returns the calls that have failed only in the replay, in the order of the journal.
func (a *Audit) Losses() []Loss {
	var list []Loss
	for _, l := range a.lost {
		list = append(list, *l)
	}
	slices.SortFunc(list, func(x, y Loss) int { return cmp.Compare(x.First, y.First) })
	return list
}
