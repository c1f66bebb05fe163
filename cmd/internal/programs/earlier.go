package programs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
)

// Each content of a model file gets a home directory of its own, so a file that is retrained every night leaves one
// behind each time. This file deletes the home directories that hold nothing but a copy of such an earlier content.

// sourceFile, in a home directory, has the path of the model file. Its modification time is the time of the last
// start. A home directory without it is never deleted.
const sourceFile = "source"

// noteSource records that a server starts in this home with the model file at an absolute path.
func (h home) noteSource(model string) error {
	if _, noted := h.source(); h.continues && noted.IsZero() {
		return nil // a home directory without a sourceFile never gets one
	}
	return files.Replace(filepath.Join(h.path, sourceFile), []byte(model))
}

// forgetSource keeps the home from being deleted.
func (h home) forgetSource() {
	_ = os.Remove(filepath.Join(h.path, sourceFile)) // it may not exist
}

// source returns what noteSource has recorded, and when.
func (h home) source() (model string, noted time.Time) {
	path := filepath.Join(h.path, sourceFile)
	text, err := os.ReadFile(path)
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		return "", time.Time{}
	}
	return string(text), info.ModTime()
}

// pruneEarlier deletes surplus home directories of a model file's earlier contents, if nothing was learned or saved in them.
func (h home) pruneEarlier(model string) error {
	var earlier []string
	started := map[string]time.Time{}
	for _, path := range files.Glob(filepath.Dir(h.path), "*") {
		other := home{path: path}
		source, noted := other.source()
		if source != model || path == h.path || other.inUse() {
			continue
		}
		if !other.hasUserFiles() && !other.hasLearned() {
			earlier = append(earlier, path)
			started[path] = noted
		}
	}

	slices.SortStableFunc(earlier, func(a, b string) int { return started[a].Compare(started[b]) })
	return files.Prune(earlier, func(path string) int64 { return files.DirSize(home{path: path}.state()) })
}

// hasUserFiles reports whether the home may have more than the server puts there by itself, such as saved models.
func (h home) hasUserFiles() bool {
	entries, err := os.ReadDir(h.path)
	return err != nil || slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		isRotatedLog := strings.HasPrefix(e.Name(), "log-2") // the 2 begins the year of a timestamp
		return !isRotatedLog && !slices.Contains([]string{"state", "log", sourceFile}, e.Name())
	})
}

// hasLearned reports whether the state directory may have more than the model with which it began.
func (h home) hasLearned() bool {
	const firstRecord = 1
	checkpoints, err := checkpoint.List(h.state())
	if err != nil || !slices.Equal(checkpoints, []uint64{firstRecord}) {
		return true
	}
	_, err = journal.Read(h.state(), firstRecord, func(uint64, []byte, journal.Progress) error { return errors.New("there is a record") })
	return err != nil
}
