package files

import (
	"path/filepath"
	"strings"
	"sync"
)

// reclaimers holds the functions registered with OnFull, each with its directory.
var reclaimers sync.Map

// OnFull registers free to be called when dir's disk is full. free deletes less important files, and reports whether it
// freed any space. It stays registered until cancel is called.
func OnFull(dir string, free func() bool) (cancel func()) {
	reclaimers.Store(&free, filepath.Clean(dir)+string(filepath.Separator))
	return func() { reclaimers.Delete(&free) }
}

// Reclaim is called when the disk has no space for a path. It reports whether another attempt may succeed.
func Reclaim(path string) (freed bool) {
	reclaimers.Range(func(free, dir any) bool {
		freed = strings.HasPrefix(filepath.Clean(path)+string(filepath.Separator), dir.(string)) && (*free.(*func() bool))()
		return !freed
	})
	return freed
}
