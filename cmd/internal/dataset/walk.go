package dataset

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// marker matches the names of the files without rows that Spark, Hadoop, pyarrow and macOS put beside a table's parts.
var marker = regexp.MustCompile(`^(_SUCCESS|_(common_)?metadata|_(started|committed)_\w+|\..*\.crc|\.DS_Store|.*_\$folder\$)$`)

// writersFolders have a writer's unfinished parts or its log.
var writersFolders = []string{"_temporary", "_spark_metadata", "_delta_log"}

const hiddenNames = "names that begin with . or _"

// isHidden reports whether Spark ignores a file or folder with this name. The name of a partition may begin with an underscore.
func isHidden(name string) bool {
	return name[0] == '.' || name[0] == '_' && !strings.Contains(name, "=")
}

// walker finds the files below a folder. Names are relative to that folder.
type walker struct {
	listing *Listing // receives the paths that are skipped
	root    string
	pattern []string        // the segments that names must match; empty for all names
	seen    map[string]bool // the real paths of visited folders and their entries; not of linked files, which equal parts may share
	links   []string        // the symbolic links that have not been followed yet
	files   []Part
}

// walk returns the sorted files below a folder. It follows links last, so that a link such
// as latest does not hide the name of a partition.
func (l *Listing) walk(root string, pattern []string) ([]Part, error) {
	if err := checkLakeAbove(root); err != nil {
		return nil, err
	}
	resolved, err := realPath(root)
	if err != nil {
		return nil, err
	}

	w := walker{listing: l, root: root, pattern: pattern, seen: map[string]bool{}}
	for above := filepath.Dir(resolved); !w.seen[above]; above = filepath.Dir(above) {
		w.seen[above] = true // a link to a parent would add the table's neighbors
	}
	err = w.enter(".", resolved)
	for i := 0; err == nil && i < len(w.links); i++ {
		err = w.follow(w.links[i])
	}
	sortParts(w.files)
	return w.files, err
}

func realPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}

// follow visits the target of a link.
func (w *walker) follow(name string) error {
	path := filepath.Join(w.root, name)
	resolved, err := realPath(path)
	switch {
	case err == nil:
		return w.visitTarget(name, resolved)
	case slices.Contains(Formats(), Format(typeOf(path))): // a broken link to a data file means that a part is missing
		return &fs.PathError{Op: "open", Path: path, Err: err}
	}
	w.listing.skip("broken links", path)
	return nil
}

// visitTarget is visit for a link. It skips a folder that cannot be read, which may have nothing to do with the table.
func (w *walker) visitTarget(name, resolved string) error {
	files, links := w.files, w.links
	err := w.visit(name, resolved)
	if errors.Is(err, errLake) || errors.Is(err, fs.ErrPermission) {
		w.files, w.links = files, links
		w.listing.skip("links to folders that cannot be read", filepath.Join(w.root, name)+" ("+err.Error()+")")
		return nil
	}
	return err
}

// enter visits the entries of a folder, given its name and its real path.
func (w *walker) enter(dir, resolved string) error {
	w.seen[resolved] = true
	path := filepath.Join(w.root, dir)
	if err := checkLake(path); err != nil {
		return err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}

	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		switch {
		case marker.MatchString(e.Name()) || !w.wants(name, !e.Type().IsRegular()):
		case isHidden(e.Name()):
			w.listing.skip(hiddenNames, filepath.Join(w.root, name))
		case e.Type() == fs.ModeSymlink:
			w.links = append(w.links, name)
		default:
			entry := filepath.Join(resolved, e.Name())
			if err := w.visit(name, entry); err != nil {
				return err
			}
			w.seen[entry] = true
		}
	}
	return nil
}

// visit adds a file or enters a folder, given its name and its real path.
func (w *walker) visit(name, resolved string) error {
	path := filepath.Join(w.root, name)
	switch info, err := os.Stat(path); {
	case err != nil:
		return err
	case !w.wants(name, info.IsDir()):
	case w.seen[resolved]:
		w.listing.skip("links to data that are read under another name", path)
	case info.IsDir():
		return w.enter(name, resolved)
	case !info.Mode().IsRegular():
		w.listing.skip("pipes and devices", path)
	default:
		partitions := slices.Concat(partitionsOf(filepath.Clean(w.root), true), partitionsOf(filepath.Dir(name), false))
		w.files = append(w.files, Part{Path: path, size: info.Size(), partition: partitions})
	}
	return nil
}

// wants reports whether a file matches the pattern, or whether a folder may have one that does.
func (w *walker) wants(name string, folder bool) bool {
	return matches(w.pattern, strings.Split(name, "/"), folder)
}

// matches is wants for the segments of a pattern and a name. The segment ** stands for any number of folders.
func matches(pattern, name []string, folder bool) bool {
	switch {
	case len(pattern) == 0:
		return true
	case len(name) == 0:
		return folder
	case pattern[0] == "**":
		return matches(pattern[1:], name, folder) || matches(pattern, name[1:], folder)
	}
	same, _ := filepath.Match(pattern[0], name[0]) // a malformed pattern matches nothing
	return same && matches(pattern[1:], name[1:], folder)
}
