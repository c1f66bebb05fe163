package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// modelFileOf returns an intact model file with a packed model. Its configuration is that of a site.
func modelFileOf(typ, packed string) model {
	head := modelfile.Head(modelfile.System{Type: typ, Config: graphConfig}, []byte(packed))
	return model{SectionReader: section(append(head, packed...))}
}

// An archive is accepted only if its contents list each model exactly once, and correctly.
func TestContentsMustMatch(t *testing.T) {
	const listed = "stat/visits/10.0.0.1_1.jubatus"
	extra := func(name string) func(*Writer) error {
		return func(w *Writer) error { return w.entry(name, 1, strings.NewReader("m")) }
	}
	edit := func(change func(*contents)) func(*Writer) error {
		return func(w *Writer) error {
			change(&w.contents)
			return nil
		}
	}
	link := &tar.Header{Typeflag: tar.TypeSymlink, Name: "stat/visits/10.0.0.1_2.jubatus", Linkname: listed}

	for name, test := range map[string]struct {
		change func(*Writer) error
		valid  bool
	}{
		"another kind of file":    {extra("notes.txt"), true},
		"a link is no model":      {func(w *Writer) error { return w.tar.WriteHeader(link) }, true},
		"an unlisted model":       {extra("stat/visits/10.0.0.1_2.jubatus"), false},
		"a model twice":           {extra(listed), false},
		"a model is listed twice": {edit(func(c *contents) { c.Files = append(c.Files, c.Files[0]) }), false},
		"another size":            {edit(func(c *contents) { c.Files[0].Size++ }), false},
		"an invalid cluster":      {edit(func(c *contents) { c.Missing = []string{"stat/.."} }), false},
	} {
		var content bytes.Buffer
		w := &Writer{tar: tar.NewWriter(&content), contents: contents{Version: version}}
		err := errors.Join(
			w.add(listedFile{Name: listed, Size: 1}, strings.NewReader("m")),
			test.change(w),
			w.json(contentsName, w.contents),
			w.tar.Close())
		if err != nil {
			t.Fatal(err)
		}

		a, err := parse(content.Bytes())
		if (err == nil) != test.valid {
			t.Errorf("%s: got %v", name, err)
		}
		if n := len(a.models[Cluster{"stat", "visits"}]); test.valid && n != 1 {
			t.Errorf("%s: %d models", name, n)
		}
	}
}

// Contents are not read into memory if they are too large, and not used if they are no JSON.
func TestUnusableContents(t *testing.T) {
	for name, entry := range map[string]*io.SectionReader{
		"too large":      io.NewSectionReader(strings.NewReader(`{"version": 1}`), 0, maxContents+1),
		"truncated":      section([]byte(`{"version": 1`)),
		"of other types": section([]byte(`{"version": 1, "files": 1}`)),
	} {
		if _, err := readContents(contentsName, entry); err == nil {
			t.Errorf("%s: they are accepted", name)
		}
	}
}

// Open reports a backup of a later release as that, and not as a damaged one.
func TestOpenLaterBackup(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup.tar")
	later := bytes.Replace(example(t), []byte(`"version": 1`), []byte(`"version": 3`), 1)
	if err := os.WriteFile(name, later, 0o600); err != nil {
		t.Fatal(err)
	}

	_, err := Open(name)
	if _, ok := errors.AsType[*format.LaterError](err); !ok {
		t.Errorf("got %v", err)
	}
}

// Earlier releases can read a backup unless its ring has machines, by which they would choose the wrong owners.
func TestMachinesNeedALaterFormat(t *testing.T) {
	for want, machines := range map[uint64]map[string]string{version: nil, machinesVersion: {"A": "a"}} {
		name := filepath.Join(t.TempDir(), "backup.tar")
		err := Save(name, database, func(to *Writer) error {
			to.contents.Clusters["graph/x"] = description{Machines: machines}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		_, entries, err := readEntries(io.NewSectionReader(open(t, name).Content(), 0, 1<<20))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := readContents(contentsName, entries[contentsName]); got.Version != want {
			t.Errorf("with the machines %v: version %d, %v", machines, got.Version, err)
		}
	}
}

// A load prefers the copies of former owners only where rows had owners, and takes these from the backup if it has them.
func TestLayoutOfAnArchive(t *testing.T) {
	recorded := map[string]string{"A": "10.0.0.9:1", "B": "10.0.0.9:2"}
	both := []model{{server: srvA}, {server: srvB}}
	for name, test := range map[string]struct {
		typ          string
		models       []model
		tokens, want map[string]string
	}{
		"a recorded ring":       {"recommender", both, recorded, recorded},
		"a ring of addresses":   {"recommender", both, nil, byAddress(manifest.Servers{srvA, srvB}).Tokens},
		"the only part":         {"recommender", both[:1], recorded, nil},
		"whole models":          {"classifier", both, nil, nil},
		"parts that MIX shares": {"clustering", both, nil, nil},
	} {
		c := Cluster{test.typ, "x"}
		a := &Archive{models: map[Cluster][]model{c: test.models}, described: map[string]description{c.String(): {Tokens: test.tokens}}}
		if got := a.layout(c).Tokens; !maps.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

// A partial backup never offers another model for a name that it lacks, even if the command does not give the type.
func TestChooseInAPartialBackup(t *testing.T) {
	a := &Archive{models: map[Cluster][]model{{"classifier", "spam"}: nil}, missing: []Cluster{{"stat", "lost"}}}
	if got, err := a.Choose("", "lost"); err == nil {
		t.Errorf("got %v", got)
	}
}

// A backup of burst has the models of all servers, because only the owners of a keyword have all its windows.
func TestSourcesOfBurst(t *testing.T) {
	if from, err := serving("burst").sources(nil); len(from) != 2 {
		t.Errorf("got %v, %v", from, err)
	}
}

// A backup without models still has the database.
func TestBackupWithoutModels(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup.tar")
	if err := Save(name, database, nil); err != nil {
		t.Fatal(err)
	}

	if got := extracted(t, open(t, name)); got != "the database" {
		t.Errorf("the database is %q", got)
	}
}
