package files

import (
	"errors"
	"os"
	"path/filepath"
)

// Probe writes and syncs a file in a directory, to find out whether its disk hangs. The file has no name, so nothing
// remains if the process is killed meanwhile.
func Probe(dir string) error {
	Await(dir)
	path := filepath.Join(dir, ".probe")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, Private)
	if err != nil {
		return err
	}

	unlinked := os.Remove(path)
	_, written := f.WriteAt([]byte{0}, 0)
	return errors.Join(unlinked, written, f.Sync(), f.Close())
}
