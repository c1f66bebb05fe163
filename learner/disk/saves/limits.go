package saves

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

const extension = ".jubatus"

// admit returns an error if the server may not have another file. It reports whether the
// file is new, which the caller must count when it exists. The caller holds s.disk.
//
// The directory may have many files. So it is read once, and then only when the limit is
// reached and the directory has changed.
func (s *Saver) admit(path string) (isNew bool, err error) {
	if !s.counted {
		files.RemoveRemains(s.Prefix) //nolint:errcheck // leftover temporary files only waste space
		if err := s.readNumber(); err != nil {
			return false, err
		}
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return false, nil // the file exists; if it cannot be replaced, writing fails
	}
	limit := s.Limit()
	if limit == 0 || s.number < limit {
		return true, nil
	}
	dir := filepath.Dir(s.Prefix)
	if info, err := os.Stat(dir); err != nil || !info.ModTime().Equal(s.changed) {
		if err := s.readNumber(); err != nil {
			return false, err
		}
	}
	if s.number >= limit {
		return false, &modelfile.Error{Text: fmt.Sprintf("%s has %d models of this server, and --max_models allows %d: "+
			"save to an existing id, or delete files", dir, s.number, limit)}
	}
	return true, nil
}

// Limit returns the maximum number of files, or 0 if there is none.
func (s *Saver) Limit() int { return max(cmp.Or(s.Max, DefaultMax), 0) }

func (s *Saver) readNumber() error {
	dir, prefix := filepath.Dir(s.Prefix), filepath.Base(s.Prefix)
	d, err := os.Open(dir)
	if err != nil {
		return cannotOpen(err)
	}
	defer d.Close()
	info, err := d.Stat()
	if err != nil {
		return cannotOpen(err)
	}
	names, err := d.Readdirnames(-1)
	if err != nil {
		return cannotOpen(err)
	}
	s.counted, s.number, s.changed = true, 0, info.ModTime()
	if time.Since(s.changed) < time.Second { // file systems do not distinguish changes at almost the same time
		s.changed = time.Time{}
	}
	for _, name := range names {
		if strings.HasPrefix(name, prefix) && strings.HasSuffix(name, extension) {
			s.number++
		}
	}
	return nil
}

func cannotOpen(err error) error {
	return &modelfile.Error{Text: "cannot open output file", Cause: err}
}

// CheckSpace is files.CheckSpace with the errors of model files.
func CheckSpace(dir string, size int64) error {
	switch err := files.CheckSpace(dir, size); {
	case errors.Is(err, files.ErrNoRoom):
		return &modelfile.Error{Text: err.Error()}
	case err != nil:
		return cannotOpen(err)
	}
	return nil
}
