package waiting

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// This file carries the ages of entries from one process to the next, so that the time in between does not count.
//
// The ages are saved only when the times of entries move, and when aging stops or resumes. After a crash, the newest record
// shows until when the process has run at least. So entries may then wait longer, by the time for which the store was idle.

const (
	agesFile    = "ages"
	maxAgesFile = 16 << 20
)

// ages is the content of a log's agesFile.
type ages struct {
	Now      int64                  `json:"now"`      // the time of an entry whose age was zero
	Paused   bool                   `json:"paused"`   // whether the entries have stopped aging then
	Segments map[int64]segmentTimes `json:"segments"` // by position
}

// segmentTimes has the fields of a segment that convert the times in its records.
type segmentTimes struct {
	Latest int64 `json:"latest"`
	Shift  int64 `json:"shift"`
}

// saveAges saves the ages for the latest result of now. It does not sync them, because predictions wait for the store's lock.
func (s *Store) saveAges(now int64, paused bool) {
	s.outage.savedPaused = paused
	for _, x := range s.predictionShelves() {
		if err := x.disk.saveAges(now-int64(s.outage.pending), paused); err != nil {
			x.disk.log.Debug("after a restart, predictions may wait longer for their labels: " + err.Error())
		}
	}
}

func (d *disk) saveAges(now int64, paused bool) error {
	if d.dir == "" {
		return nil
	}
	path := filepath.Join(d.dir, agesFile)
	if len(d.segments) == 0 {
		return os.RemoveAll(path)
	}

	a := ages{Now: now, Paused: paused, Segments: map[int64]segmentTimes{}}
	for _, s := range d.segments {
		a.Segments[s.start] = segmentTimes{Latest: s.latest, Shift: s.shift}
	}
	content, _ := json.Marshal(a) // it has no value that could fail
	return os.WriteFile(path, content, files.Private)
}

// restoreAges gives the entries that the log has just loaded the ages that they had when the previous process ended. It
// returns the most by which their times have moved forward.
func (d *disk) restoreAges(now int64) (moved time.Duration) {
	saved, err := d.readAges()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		d.limitTimes(now)
	case err != nil: // all entries begin to wait again
		saved = ages{Paused: true}
	}

	end := saved.Now
	for _, s := range d.segments {
		if times, listed := saved.Segments[s.start]; listed {
			s.latest, s.shift = times.Latest, times.Shift
			s.last = s.timeOf(s.last)
		}
		if !saved.Paused {
			end = max(end, s.last)
		}
	}

	d.shift(now - end)
	d.clamp(now)
	for _, s := range d.segments {
		moved = max(moved, time.Duration(s.shift))
	}
	return moved
}

func (d *disk) readAges() (a ages, err error) {
	content, err := files.Read(filepath.Join(d.dir, agesFile), maxAgesFile)
	if err == nil {
		err = json.Unmarshal(content, &a)
	}
	return a, err
}
