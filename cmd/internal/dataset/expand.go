package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

// Listing is the files of a table.
type Listing struct {
	Parts   []Part
	Size    int64 // the total size of all parts, in bytes
	skipped []omission
	remarks []string
	labeled bool // whether a named folder has a subfolder for each label
}

// omission is what was not read for one reason, although it may have data.
type omission struct {
	what  string
	paths []string
}

// Part is one of several files that are read as one table.
type Part struct {
	Path      string
	size      int64
	listed    bool // whether the user has named the file itself
	partition []partition
	before    int // the lines of the earlier parts; set when it is opened
	pipe      bool

	// These fields are only for the format Folders.
	folder    string // the folder whose name can be the label; empty unless the user has named a folder
	unlabeled bool   // whether the file lies beside the folders of the labels
	label     string
}

// partition is a folder such as year=2024, which gives the rows below it a further column.
type partition struct {
	column, value string
	named         bool // whether the partition is in a path that the user has given, rather than below it
}

// Expand returns the files that some names stand for. A name is a file, a folder or a pattern.
func Expand(names []string, o Options) (*Listing, error) {
	l := &Listing{}
	for _, name := range names {
		if err := l.addName(name, len(names) > 1, o.Format); err != nil {
			return nil, err
		}
	}
	if len(l.Parts) == 0 {
		return nil, errors.New(strings.Join(append([]string{names[0] + " has no files with data"}, l.Notes()...), "; "))
	}

	if o.Format == Folders {
		if err := l.labelDocuments(o); err != nil {
			return nil, err
		}
	}
	l.dropCommonPartitions(o)
	if o.Fallback.applies(o) {
		o.Fallback.examineListing(l)
	}

	for _, p := range l.Parts {
		l.Size += p.size
	}
	return l, nil
}

// IsOnly reports whether the table is just the named file, so that Open can read it.
func (l *Listing) IsOnly(name string) bool {
	return len(l.Parts) == 1 && l.Parts[0].Path == name && len(l.Parts[0].partition) == 0
}

// Notes returns sentences about what was skipped, or is read in an unusual way.
func (l *Listing) Notes() (all []string) {
	const most = 5
	for _, s := range l.skipped {
		note := fmt.Sprintf("skipped %s: %s", s.what, display.Cut(strings.Join(s.paths[:min(len(s.paths), most)], ", "), 1000))
		if len(s.paths) > most {
			note += fmt.Sprintf(" and %d more", len(s.paths)-most)
		}
		all = append(all, note)
	}
	return append(all, l.remarks...)
}

// skip records a path that is not read.
func (l *Listing) skip(what, path string) {
	i := slices.IndexFunc(l.skipped, func(s omission) bool { return s.what == what })
	if i < 0 {
		i = len(l.skipped)
		l.skipped = append(l.skipped, omission{what: what})
	}
	l.skipped[i].paths = append(l.skipped[i].paths, path)
}

// addName adds the files for one name. A list of names may be from a shell's pattern, which also matches a writer's own files.
func (l *Listing) addName(name string, inList bool, format Format) error {
	info, err := os.Stat(name)
	switch base := filepath.Base(name); {
	case errors.Is(err, fs.ErrNotExist) && isPattern(name):
		return l.addPattern(name)
	case err != nil:
		return &fs.PathError{Op: "open", Path: name, Err: errors.Unwrap(err)}
	case inList && marker.MatchString(base):
	case inList && info.IsDir() && slices.Contains(writersFolders, base):
		l.skip(hiddenNames, name)
		return checkLake(filepath.Dir(name))
	case info.IsDir():
		return l.addFolder(name, inList, format)
	default:
		part := Part{Path: name, listed: true, partition: partitionsOf(filepath.Dir(name), true)}
		part.pipe = !info.Mode().IsRegular()
		if !part.pipe {
			part.size = info.Size()
		}
		l.Parts = append(l.Parts, part)
	}
	return nil
}

// addFolder adds the files in and below a folder that have its main format.
func (l *Listing) addFolder(dir string, inList bool, format Format) error {
	files, err := l.walk(dir, nil)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		l.skip("folders without data", dir)
		return nil
	}

	l.placeInFolders(dir, files, inList)
	if format == Folders { // the files of this format can have any names
		l.Parts = append(l.Parts, files...)
		return nil
	}

	types := make([]string, len(files))
	sizes := map[string]int64{}
	for i, file := range files {
		types[i] = typeOf(file.Path)
		sizes[types[i]] += file.size
	}
	main := slices.MaxFunc(types, func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a, format), rank(b, format)), cmp.Compare(sizes[a], sizes[b]))
	})

	for i, file := range files {
		if types[i] == main {
			l.Parts = append(l.Parts, file)
		} else {
			l.skip("files of another format than the rest of their folder", file.Path)
		}
	}
	return nil
}

// rank orders the results of typeOf by how likely such files are the table in a folder. chosen may be empty.
func rank(typ string, chosen Format) int {
	switch format := Format(typ); {
	case typ == documentation:
		return -1
	case !slices.Contains(Formats(), format) && chosen.hasTexts():
		return 3
	case !slices.Contains(Formats(), format):
		return 0
	case format == chosen:
		return 3
	case format == Parquet:
		return 2
	}
	return 1
}

func isPattern(name string) bool { return strings.ContainsAny(name, "*?[") }

// reading is one way to divide a name into a folder, which is taken literally, and a pattern below it.
type reading struct {
	root    string
	pattern []string // the segments of the pattern
}

// readings returns one reading for each segment of a name that looks like a pattern, the longest folder first.
func readings(name string) (all []reading) {
	segments := strings.Split(name, "/")
	for i, segment := range slices.Backward(segments) {
		if isPattern(segment) {
			root := filepath.Clean(strings.Join(append(segments[:i:i], "."), "/"))
			pattern := slices.DeleteFunc(slices.Clone(segments[i:]), func(s string) bool { return s == "" })
			all = append(all, reading{root, pattern})
		}
	}
	return all
}

// addPattern adds the files that match a pattern, or are in a folder that does. A leading folder such as
// "[2027] trials" stands for itself if it exists and has matching files.
func (l *Listing) addPattern(name string) error {
	all := readings(name)
	last := len(all) - 1
	chosen := slices.IndexFunc(all[:last], reading.hasFiles)
	if chosen < 0 {
		chosen = last
	}

	files, err := l.walk(all[chosen].root, all[chosen].pattern)
	if err == nil && len(files) == 0 {
		err = &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	l.Parts = append(l.Parts, files...)
	l.skipOthers(all[chosen+1:], files)
	return err
}

// hasFiles reports whether the folder exists, and has matching files or cannot be searched for them.
func (r reading) hasFiles() bool {
	if info, err := os.Stat(r.root); err != nil || !info.IsDir() {
		return false
	}
	files, err := new(Listing).walk(r.root, r.pattern)
	return err != nil || len(files) > 0
}

// skipOthers records the further files of readings that were not chosen, because the user may have meant one of those readings.
func (l *Listing) skipOthers(others []reading, chosen []Part) {
	known := map[string]bool{}
	for _, part := range chosen {
		known[part.Path] = true
	}

	for _, r := range others {
		files, _ := new(Listing).walk(r.root, r.pattern) // they are not read, so their errors do not matter
		for _, part := range files {
			if !known[part.Path] {
				known[part.Path] = true
				l.skip("files that match only if a folder's name is taken as a pattern", part.Path)
			}
		}
	}
}

// partitionsOf returns the partitions in the path of a folder.
func partitionsOf(dir string, named bool) (all []partition) {
	for folder := range strings.SplitSeq(dir, "/") {
		if column, value, ok := strings.Cut(folder, "="); ok && column != "" {
			all = append(all, partition{unescape(column), strings.TrimPrefix(unescape(value), "__HIVE_DEFAULT_PARTITION__"), named})
		}
	}
	return all
}

func unescape(text string) string {
	plain, _ := url.PathUnescape(text)
	return cmp.Or(plain, text)
}

// dropCommonPartitions removes the named partitions that all parts have, unless the model knows their columns. A folder
// such as run=3 may just be where the table is.
func (l *Listing) dropCommonPartitions(o Options) {
	for _, p := range slices.Clone(l.Parts[0].partition) {
		lacks := func(part Part) bool { return !slices.Contains(part.partition, p) }
		if !p.named || slices.Contains(o.Names, p.column) || slices.ContainsFunc(l.Parts, lacks) {
			continue
		}
		for i := range l.Parts {
			l.Parts[i].partition = slices.DeleteFunc(l.Parts[i].partition, func(own partition) bool { return own == p })
		}
		if o.Learns {
			l.skip("the columns of folders that contain the whole table", p.column+"="+p.value)
		}
	}
}

var digits = regexp.MustCompile(`\d+`)

// sortParts sorts files by their names and the numbers in these.
func sortParts(all []Part) {
	padded := map[string]string{}
	for _, p := range all {
		padded[p.Path] = digits.ReplaceAllStringFunc(p.Path, func(n string) string { return fmt.Sprintf("%020s", n) })
	}
	slices.SortStableFunc(all, func(a, b Part) int { return cmp.Compare(padded[a.Path], padded[b.Path]) })
}
