package backup

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/internal/format"
)

func database(path string) error { return os.WriteFile(path, []byte("the database"), 0o600) }

func TestArchive(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup.tar")
	spam, visits := Cluster{"classifier", "spam"}, Cluster{"stat", "visits"}
	err := Save(name, database, func(to *Writer) error {
		return errors.Join(
			to.model(visits, srvA, "{}", []byte("\x91\x01")),
			to.model(visits, srvB, "{}", []byte("\x91\x02")),
			to.model(spam, srvC, "{}", []byte("\x91\x03")),
		)
	})
	if err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(filepath.Dir(name)); err != nil || len(entries) != 1 {
		t.Errorf("files %v, %v", entries, err)
	}
	a := open(t, name)
	if diff := cmp.Diff([]Cluster{spam, visits}, a.Clusters()); diff != "" {
		t.Errorf("clusters (-want +got):\n%s", diff)
	}
	for i, content := range []string{"\x91\x01", "\x91\x02"} {
		f, err := read(a.models[visits][i])
		if err != nil {
			t.Fatal(err)
		}
		r, err := f.Model()
		if err != nil || f.System.Type != "stat" || string(r.Rest()) != content {
			t.Errorf("model %d: %+v, %v", i, f, err)
		}
	}
	if got := extracted(t, a); got != "the database" {
		t.Errorf("database %q", got)
	}
}

// A backup of an earlier version is only a database.
func TestOldBackup(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup")
	content := make([]byte, 4096)
	copy(content[16:], "\xed\xda\x0c\xed")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	a := open(t, name)
	if got := extracted(t, a); got != string(content) || len(a.Clusters()) > 0 {
		t.Errorf("%d bytes, clusters %v", len(got), a.Clusters())
	}
}

func TestWrongArchives(t *testing.T) {
	for _, entry := range []string{"classifier/.jubatus", "nothing/spam/a_1.jubatus", "classifier/../a_1.jubatus", "a_1.jubatus"} {
		name := filepath.Join(t.TempDir(), "backup.tar")
		f, err := os.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		w := &Writer{tar: tar.NewWriter(f)}
		if err := errors.Join(w.entry(entry, 0, strings.NewReader("")), w.tar.Close(), f.Close()); err != nil {
			t.Fatal(err)
		}
		if a, err := Open(name); err == nil {
			t.Errorf("%s: clusters %v", entry, a.Clusters())
		}
	}
	failed := errors.New("failed")
	name := filepath.Join(t.TempDir(), "backup.tar")
	if err := Save(name, func(string) error { return failed }, nil); !errors.Is(err, failed) {
		t.Errorf("error %v", err)
	}
	if entries, err := os.ReadDir(filepath.Dir(name)); err != nil || len(entries) > 0 {
		t.Errorf("files %v, %v remain", entries, err)
	}
}

// example returns an archive with two models.
func example(t testing.TB) []byte {
	name, visits := filepath.Join(t.TempDir(), "backup.tar"), Cluster{"stat", "visits"}
	err := Save(name, database, func(to *Writer) error {
		return errors.Join(to.model(visits, srvA, "{}", []byte("\x91\x01")), to.model(visits, srvB, "{}", []byte("\x91\x02")))
	})
	content, failed := os.ReadFile(name)
	if err := errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return content
}

func parse(content []byte) (*Archive, error) {
	a := &Archive{models: map[Cluster][]model{}}
	return a, a.read(io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))))
}

func TestDamagedArchives(t *testing.T) {
	whole := example(t)
	names, entries, err := readEntries(io.NewSectionReader(bytes.NewReader(whole), 0, int64(len(whole))))
	if err != nil {
		t.Fatal(err)
	}
	without := func(omitted ...string) []byte {
		var content bytes.Buffer
		w := &Writer{tar: tar.NewWriter(&content)}
		for _, name := range names {
			if e := entries[name]; !slices.Contains(omitted, name) {
				err = errors.Join(err, w.entry(name, e.Size(), io.NewSectionReader(e, 0, e.Size())))
			}
		}
		if err := errors.Join(err, w.tar.Close()); err != nil {
			t.Fatal(err)
		}
		return content.Bytes()
	}
	for _, content := range [][]byte{whole, without(versionName, contentsName)} { // the second as of release e1f43a6
		for n := 0; n <= len(content); n += 256 {
			if _, err := parse(content[:n]); (err == nil) != (n == len(content)) {
				t.Errorf("%d of %d bytes: %v", n, len(content), err)
			}
		}
	}
	for _, name := range names[1:] {
		if _, err := parse(without(name)); !strings.Contains(fmt.Sprint(err), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
	if _, err := parse(bytes.Replace(whole, []byte("the database"), []byte("the dataBase"), 1)); !strings.Contains(fmt.Sprint(err), "checksum") {
		t.Errorf("a changed byte: %v", err)
	}
	if _, err := parse(bytes.Replace(whole, []byte(`"version": 1`), []byte(`"version": 3`), 1)); !errors.As(err, new(*format.LaterError)) {
		t.Errorf("a later version: %v", err)
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(example(f))
	f.Fuzz(func(t *testing.T, content []byte) {
		a, err := parse(content)
		if err != nil {
			return
		}
		for c, models := range a.models {
			table(a.layout(c))
			if slices.ContainsFunc(models, func(m model) bool { return m.Size() > int64(len(content)) }) {
				t.Errorf("a model of %s is larger than the archive", c)
			}
		}
	})
}

func open(t *testing.T, name string) *Archive {
	t.Helper()
	a, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

func extracted(t *testing.T, a *Archive) string {
	t.Helper()
	name, err := a.ExtractDatabase()
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(name)
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
