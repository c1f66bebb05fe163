package files

import (
	"errors"
	"fmt"
)

// ErrNoRoom means that a file would leave too little of its disk free.
var ErrNoRoom = errors.New("not enough disk space")

// CheckSpace returns an error if the disk of dir has no room for a model of this size.
func CheckSpace(dir string, size int64) error {
	free, total, err := Space(dir)
	if err != nil || fits(size, free, total) {
		return err
	}
	return fmt.Errorf("%w in %s: %d MB are free, the model has %d MB, and %d MB must stay free",
		ErrNoRoom, dir, free>>20, size>>20, reserve(total)>>20)
}

// fits reports whether there is room for a file on a disk. Some file systems have no
// total size.
func fits(size, free, total int64) bool { return total == 0 || free-size >= reserve(total) }

// reserve returns how much of a disk a save leaves free.
func reserve(total int64) int64 { return min(total/20, 1<<30) }
