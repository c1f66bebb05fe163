package unshared

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// asideTime is the layout of times in the names of the files and directories that are set aside.
const asideTime = "20060102T150405.000000"

// file is the model file with a saved part. It need not exist, and may be from an earlier server at the same address.
type file struct {
	path string
	dir  string // the folder that has the file
	log  *slog.Logger
}

// savedSince reports whether the file was saved after since by this process's user, and if so returns its size.
func (f file) savedSince(since time.Time) (size int64, saved bool) {
	info, err := os.Lstat(f.path)
	if err != nil || !info.ModTime().After(since) || files.Planted(f.dir, info) {
		return 0, false
	}
	return info.Size(), true
}

// stamp returns the file's modification time as text, which distinguishes it from earlier files. It returns "" if there is no
// file.
func (f file) stamp() string {
	info, err := os.Stat(f.path)
	if err != nil {
		return ""
	}
	return info.ModTime().UTC().Format(asideTime)
}

// setAside renames the file, if it exists, because it may be the only copy of its data. With its new name, it does not count
// towards --max_models.
func (f file) setAside() error {
	stamp := f.stamp()
	if stamp == "" {
		return nil
	}

	to := f.path + "." + stamp + files.PreviousSuffix
	if err := os.Rename(f.path, to); err != nil {
		return fmt.Errorf("keep the data of an earlier server: %w", err)
	}
	f.log.Warn("the data of an earlier server at this address are kept in " + to + " " + files.PruneRule)

	// In a public folder, the files of another user could displace all files of this user.
	copies := slices.DeleteFunc(files.Copies(f.path+".", files.PreviousSuffix), func(path string) bool {
		info, err := os.Lstat(path)
		return err != nil || !info.Mode().IsRegular() || files.Planted(f.dir, info)
	})
	if err := files.Prune(files.EndingWith(copies, to), ModelSize); err != nil {
		f.log.Warn("cannot delete the older copies of these data: " + err.Error())
	}
	return nil
}

// ModelSize returns the size of a model file without its configuration, which can be larger than a full model.
// A damaged file has the size 0, so that it displaces no other file.
func ModelSize(path string) int64 {
	system, err := modelfile.Describe(path)
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		return 0
	}
	return info.Size() - int64(len(modelfile.Head(system, nil)))
}
