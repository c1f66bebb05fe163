package dataset

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

// This file lists the files of the format Folders, each of which is a text.

// placeInFolders sets the folders that give the files below dir their labels: its subfolders. But if dir is one of several
// names and holds most files itself, it is a label's own folder, as after the shell has expanded mails/*.
func (l *Listing) placeInFolders(dir string, files []Part, inList bool) {
	dir = filepath.Clean(dir)
	nested := 0
	for _, file := range files {
		if filepath.Dir(file.Path) != dir {
			nested++
		}
	}

	hasLabels := nested > 0 && !inList || 2*nested > len(files)
	l.labeled = l.labeled || hasLabels
	for i := range files {
		below, _ := filepath.Rel(dir, files[i].Path) // cannot fail, because the path was built from dir
		top, _, isNested := strings.Cut(below, "/")
		switch {
		case !hasLabels:
			files[i].folder = dir
		case isNested:
			files[i].folder = filepath.Join(dir, top)
		default:
			files[i].unlabeled = true
		}
	}
}

// labelFolder returns the folder whose name would be the label of a file, or "".
func (p *Part) labelFolder() string {
	if p.folder == "" && !p.unlabeled {
		return filepath.Dir(p.Path)
	}
	return p.folder
}

// hasLabelFolders reports whether the folders of the files are labels. A single folder may just be where the files are.
func (l *Listing) hasLabelFolders() bool {
	first := l.Parts[0].labelFolder()
	return l.labeled || slices.ContainsFunc(l.Parts, func(p Part) bool { return p.labelFolder() != first })
}

// labelDocuments gives the files their labels and their order.
func (l *Listing) labelDocuments(o Options) error {
	labeled := l.hasLabelFolders()
	for i := range l.Parts {
		part := &l.Parts[i]
		part.partition = nil
		folder := part.labelFolder()
		if !labeled || folder == "" {
			continue
		}

		path, err := filepath.Abs(folder) // gives "." its real name
		if err != nil {
			return err
		}
		part.label = filepath.Base(path)
		if filepath.Dir(part.Path) != folder && l.remarks == nil {
			l.remarks = []string{fmt.Sprintf("files in deeper folders get the label of the first one, as %s gets %q", part.Path, part.label)}
		}
	}

	// Rows can be shuffled only if they fit into the memory, and a test of the last ones must have all labels.
	if o.Shuffle {
		random := rand.New(rand.NewPCG(7, 8))
		random.Shuffle(len(l.Parts), func(i, j int) { l.Parts[i], l.Parts[j] = l.Parts[j], l.Parts[i] })
	}
	return nil
}

// commonNotes reports each kind of note once, because thousands of files can have the same note.
type commonNotes []commonNote

type commonNote struct {
	kind, first string
	files       int
}

func (n *commonNotes) add(kind, path, text string) {
	i := slices.IndexFunc(*n, func(x commonNote) bool { return x.kind == kind })
	if i < 0 {
		i = len(*n)
		*n = append(*n, commonNote{kind: kind, first: path + ": " + text})
	}
	(*n)[i].files++
}

// take moves the notes of a file's reader here.
func (n *commonNotes) take(path string, r *Reader) {
	for _, text := range r.general {
		n.add(text, path, text)
	}
	for i, text := range r.notes.Texts() {
		n.add(string(r.notes[i].Remark), path, text)
	}
	r.general, r.notes = nil, nil
}

func (n commonNotes) texts() (all []string) {
	for _, x := range n {
		all = append(all, x.first+display.Likewise(x.files-1))
	}
	return all
}
