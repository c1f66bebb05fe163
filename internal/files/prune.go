package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file limits the copies of a model that routine work sets aside, so that they do not fill the disk.

// PreviousSuffix marks the name of a copy that later ones may displace. Copies without it stay until the user deletes them.
const PreviousSuffix = ".previous"

// PruneRule tells the user for how long such a copy is kept.
const PruneRule = "until there are two later copies, of which one has at least half its size"

const (
	latest = 2 // the number of copies that stay regardless of their size
	factor = 2 // an older copy stays if it is this many times larger than all later ones
)

// surplus reports which copies may be deleted, given their sizes from the oldest to the latest. Empty or much smaller
// copies displace no full one. Each older copy that stays is more than twice as large as the later ones, so all that stay
// have less than four times the size of the largest.
func surplus(sizes []int64) []bool {
	deletable := make([]bool, len(sizes))
	var largestLater int64
	for i, size := range slices.Backward(sizes) {
		isLatest := i >= len(sizes)-latest
		deletable[i] = !isLatest && size <= factor*largestLater
		if !deletable[i] {
			largestLater = max(largestLater, size)
		}
	}
	return deletable
}

// Prune deletes the files or directories that later ones have displaced. The paths begin with the oldest copy.
func Prune(paths []string, size func(path string) int64) (err error) {
	sizes := make([]int64, len(paths))
	for i, path := range paths {
		sizes[i] = size(path)
	}

	for i, deletable := range surplus(sizes) {
		if deletable {
			err = errors.Join(err, os.RemoveAll(paths[i]))
		}
	}
	return err
}

// Copies returns the paths with the given prefix and suffix, sorted by the part in between, which should be a timestamp.
func Copies(prefix, suffix string) (paths []string) {
	dir, name := filepath.Split(prefix)
	entries, _ := os.ReadDir(filepath.Clean(dir)) // copies that cannot be listed are kept
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), name) && strings.HasSuffix(e.Name(), suffix) {
			paths = append(paths, dir+e.Name())
		}
	}
	return paths
}

// EndingWith returns paths with latest, if present, moved to the end. A wrong clock may have given it a name that sorts
// before older copies.
func EndingWith(paths []string, latest string) []string {
	i := slices.Index(paths, latest)
	if i < 0 {
		return paths
	}
	return slices.Concat(paths[:i], paths[i+1:], []string{latest})
}

// DirSize returns the bytes of the files below a directory, as far as they can be listed.
func DirSize(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // the function returns no error
		if err != nil || !e.Type().IsRegular() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
