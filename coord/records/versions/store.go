package versions

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Store is a directory with a folder for each history, which is the versions of one model. Version 7 is the file
// 7.data, and exists once its Entry is in 7.json. Several processes may read and delete versions.
type Store string

const (
	format = 1 // the version of Entry's format

	dataFile, entryFile = ".data", ".json"
	maxEntry            = 16 << 20 // the maximum size of an entry or lineage file, in bytes
)

// checkID returns an error unless a text can be the name of a history's folder.
func checkID(id string) error {
	if id == "" || id[0] == '.' || strings.ContainsAny(id, "/\x00") {
		return fmt.Errorf("%.100q is not the id of a history", id)
	}
	return nil
}

func (s Store) folder(id string) string { return filepath.Join(string(s), id) }

func (s Store) file(id string, number uint64, kind string) string {
	return filepath.Join(s.folder(id), strconv.FormatUint(number, 10)+kind)
}

// Path returns the path of a version's backup or model file.
func (s Store) Path(id string, number uint64) string { return s.file(id, number, dataFile) }

// Histories returns the ids of all histories.
func (s Store) Histories() (ids []string) {
	folders, _ := os.ReadDir(string(s)) // it is created with the first version
	for _, f := range folders {
		if f.IsDir() {
			ids = append(ids, f.Name())
		}
	}
	return ids
}

// NewID returns the id of a new history for the model with a name.
func NewID(name string) string { return name + "@" + rand.Text() }

// Of returns the versions of the model with a name.
func (s Store) Of(name string) []Entry {
	if id := s.HistoryOf(name); id != "" {
		return s.List(id)
	}
	return nil
}

// HistoryOf returns the id of the history of the model with a name, or "". If an earlier model with the name has left versions,
// the history with the latest one counts.
func (s Store) HistoryOf(name string) (found string) {
	var latest time.Time
	for _, id := range s.Histories() {
		if !strings.HasPrefix(id, name+"@") {
			continue
		}
		if all := s.List(id); len(all) > 0 && all[len(all)-1].Time.After(latest) {
			found, latest = id, all[len(all)-1].Time
		}
	}
	return found
}

// List returns the versions of a history in ascending order. It leaves out damaged ones, and those of a later format.
func (s Store) List(id string) []Entry {
	var all []Entry
	names, _ := fs.Glob(os.DirFS(s.folder(id)), "*"+entryFile) // the pattern is valid
	for _, name := range names {
		if e, err := s.read(id, name); err == nil {
			all = append(all, e)
		}
	}
	return Merge(all)
}

var errIncomplete = errors.New("the file of the version is incomplete")

func (s Store) read(id, name string) (e Entry, err error) {
	text, err := files.Read(filepath.Join(s.folder(id), name), maxEntry)
	if err == nil {
		err = json.Unmarshal(text, &e)
	}
	if err != nil || e.Format != format {
		return e, cmp.Or(err, errors.ErrUnsupported)
	}
	info, err := os.Stat(s.Path(id, e.Number))
	if err == nil && info.Size() != e.Size {
		err = errIncomplete
	}
	return e, err
}

// Add adds a version. write must create the file at a path durably, and return its entry.
func (s Store) Add(id string, write func(path string) (Entry, error)) error {
	if err := checkID(id); err != nil {
		return err
	}
	if err := files.MkdirAll(s.folder(id)); err != nil {
		return err
	}
	temporary, err := os.MkdirTemp(s.folder(id), "new")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary) //nolint:errcheck // a later Sweep does it
	path := filepath.Join(temporary, "version")
	e, err := write(path)
	if err != nil {
		return err
	}
	e.Format = format
	text, err := json.Marshal(e)
	if err == nil {
		err = os.Rename(path, s.Path(id, e.Number))
	}
	if err == nil {
		err = files.Replace(s.file(id, e.Number, entryFile), text)
	}
	if err != nil {
		return errors.Join(err, s.remove(id, e.Number))
	}
	return errors.Join(files.SyncDir(string(s)), files.SyncDir(filepath.Dir(string(s))))
}

// remove deletes a version, unless it is gone.
func (s Store) remove(id string, number uint64) (err error) {
	for _, kind := range []string{entryFile, dataFile} {
		if failed := os.Remove(s.file(id, number, kind)); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// Erase deletes a history.
func (s Store) Erase(id string) error {
	if err := checkID(id); err != nil {
		return err
	}
	return os.RemoveAll(s.folder(id))
}

// Sweep deletes what a killed process has left of a version, and versions whose file is incomplete. No Add may be running.
func (s Store) Sweep() {
	for _, id := range s.Histories() {
		all, _ := os.ReadDir(s.folder(id)) // an unreadable folder has nothing to delete
		for _, f := range all {
			name := strings.TrimSuffix(strings.TrimSuffix(f.Name(), dataFile), entryFile)
			if _, err := s.read(id, name+entryFile); errors.Is(err, fs.ErrNotExist) || errors.Is(err, errIncomplete) {
				_ = os.RemoveAll(filepath.Join(s.folder(id), f.Name())) // a leftover only wastes space
			}
		}
	}
}

// Reclaim deletes the oldest version, and reports whether it did. The current model's latest ancestor goes last in its history.
func (s Store) Reclaim() bool {
	var oldest *Entry
	var of string
	for _, id := range s.Histories() {
		if all := s.Lineage(id).prioritized(s.List(id)); len(all) > 0 && (oldest == nil || all[0].Time.Before(oldest.Time)) {
			oldest, of = &all[0], id
		}
	}
	return oldest != nil && s.remove(of, oldest.Number) == nil
}

func (s Store) disk() (d Disk, err error) {
	if d.Free, d.Total, err = files.Space(string(s)); errors.Is(err, fs.ErrNotExist) {
		d.Free, d.Total, err = files.Space(filepath.Dir(string(s)))
	}
	return d, err
}

// usage returns the disk's size and free space, which are zero if unknown, and the size of all versions.
func (s Store) usage() (d Disk, stored int64) {
	d, _ = s.disk()
	stored, _ = s.sizes()
	return d, stored
}

// sizes returns the total size of the files of all versions, and that of the largest. It reads no entries, each of
// which has a whole configuration.
func (s Store) sizes() (total, largest int64) {
	for _, id := range s.Histories() {
		all, _ := os.ReadDir(s.folder(id)) // it may just have been erased
		for _, f := range all {
			if !strings.HasSuffix(f.Name(), dataFile) {
				continue
			}
			if info, err := f.Info(); err == nil {
				total += info.Size()
				largest = max(largest, info.Size())
			}
		}
	}
	return total, largest
}

// plan returns the stored versions, and those that would fit the disk after change is applied to the history id. While the disk
// has ample room, it leaves out the other histories.
func (s Store) plan(id string, change func(stored []Entry) []Entry) (stored, fitting map[string][]Entry, err error) {
	d, err := s.disk()
	if err != nil {
		return nil, nil, err
	}

	var own, changed []Entry
	if change != nil {
		own = s.Lineage(id).prioritized(s.List(id))
		changed = change(own)
	}
	total, largest := s.sizes()
	if d.ample(total, largest, changed) {
		return map[string][]Entry{id: own}, map[string][]Entry{id: changed}, nil
	}

	stored, size := map[string][]Entry{}, int64(0)
	for _, other := range s.Histories() {
		stored[other] = s.Lineage(other).prioritized(s.List(other))
		for _, e := range stored[other] {
			size += e.Size
		}
	}
	wanted := maps.Clone(stored)
	if change != nil {
		wanted[id] = change(stored[id])
	}
	return stored, fit(wanted, d, size), nil
}

// keepOnly deletes the stored versions that are not in kept, and returns their number.
func (s Store) keepOnly(stored, kept map[string][]Entry) (deleted int, err error) {
	for id, all := range stored {
		for _, e := range all {
			if _, stays := Find(kept[id], e.Number); !stays {
				deleted, err = deleted+1, errors.Join(err, s.remove(id, e.Number))
			}
		}
	}
	return deleted, err
}

// Arrange deletes the versions of a history that p does not keep, and makes room for others, the entries on other machines. It
// returns those of others that this machine should fetch, newest first.
func (s Store) Arrange(id string, p Policy, others []Entry) (missing []Entry, err error) {
	stored, fitting, err := s.plan(id, func(own []Entry) []Entry {
		all, lineage := Merge(own, others), s.Lineage(id)
		kept := p.Retain(all, time.Now())
		if ancestor, err := lineage.At(all, maxTime); err == nil && p.Keeps() { // like the last version, it never expires
			kept = Merge(kept, []Entry{ancestor})
		}
		return lineage.prioritized(kept)
	})
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Backward(fitting[id]) {
		if _, has := Find(stored[id], e.Number); !has {
			missing = append(missing, e)
		}
	}
	_, err = s.keepOnly(stored, fitting)
	return missing, err
}

var errNoRoom = errors.New("versions use at most a fifth of it, and leave space for the journal")

// makeRoom deletes old versions until a new one of the given size fits. It fails and deletes nothing if that is impossible, or
// would delete a version numbered spared or higher. A spared of 0 protects none.
func (s Store) makeRoom(id string, size int64, spared uint64) error {
	stored, fitting, err := s.plan(id, func(own []Entry) []Entry {
		return append(slices.Clip(own), Entry{Version: activity.Version{Size: size}})
	})
	if err != nil {
		return err
	}
	displaced := func(e Entry) bool {
		_, stays := Find(fitting[id], e.Number)
		return spared != 0 && e.Number >= spared && !stays
	}
	if len(fitting[id]) == 0 || slices.ContainsFunc(stored[id], displaced) {
		return fmt.Errorf("the disk of %s has no room for a version of %d MB: %w", s, size>>20, errNoRoom)
	}
	_, err = s.keepOnly(stored, fitting)
	return err
}

// Guard deletes old versions when the disk fills up, until ctx is done. It checks the free space every second, and the versions
// once a minute or when the free space has fallen by a tenth.
func (s Store) Guard(ctx context.Context, log *slog.Logger) {
	var free int64
	for checked := time.Now(); wait.Sleep(ctx, time.Second); {
		d, err := s.disk()
		if err != nil || free > 0 && d.Free >= free-free/10 && time.Since(checked) < time.Minute {
			continue
		}
		free, checked = d.Free, time.Now()
		deleted := 0
		stored, fitting, err := s.plan("", nil)
		if err == nil {
			deleted, err = s.keepOnly(stored, fitting)
		}
		if err != nil {
			log.Warn("versions cannot be deleted: " + err.Error())
		} else if deleted > 0 {
			log.Warn(fmt.Sprintf("the disk of %s is getting full, so the oldest versions were deleted: %d", s, deleted))
		}
	}
}
