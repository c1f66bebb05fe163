package files

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Glob returns the sorted paths below a directory that match a pattern, which must be valid. Unlike filepath.Glob,
// it takes the directory literally, whatever characters its path has. A directory that cannot be read has no matches.
func Glob(dir, pattern string) []string {
	paths, _ := fs.Glob(os.DirFS(filepath.Clean(dir)), pattern) // it fails only for an invalid pattern
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths
}
