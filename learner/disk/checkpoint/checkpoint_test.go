package checkpoint

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

func TestCheckpoints(t *testing.T) {
	dir := t.TempDir()
	if oldest, err := Keep(dir, 2); oldest != 0 || err != nil {
		t.Errorf("an empty directory: %d, %v", oldest, err)
	}
	system := modelfile.System{Type: "stat", ID: "checkpoint", Config: "{}"}
	for _, next := range []uint64{1, 20, 3} {
		if err := Write(dir, next, system, []byte{byte(next)}, []byte{'s', byte(next)}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"checkpoint-5.jubatus", "checkpoint-0000000000000005.state", "journal-0000000000000001"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if list, err := List(dir); !slices.Equal(list, []uint64{20, 3, 1}) || err != nil {
		t.Errorf("%d, %v", list, err)
	}
	if oldest, err := Keep(dir, 2); oldest != 3 || err != nil {
		t.Errorf("the oldest is %d, %v", oldest, err)
	}
	f, state, err := Read(dir, 20)
	if err != nil || f.System.Config != "{}" || !bytes.Equal(state, []byte{'s', 20}) {
		t.Errorf("%+v, %q, %v", f, state, err)
	}
	if _, _, err := Read(dir, 1); err == nil {
		t.Error("read a checkpoint that was deleted")
	}

	// A damaged file is an error, whichever it is.
	for _, kind := range []string{models, states} {
		name := path(dir, 20, kind)
		whole, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for i := range whole {
			damaged := bytes.Clone(whole)
			damaged[i] ^= 1
			if err := os.WriteFile(name, damaged, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, _, err := Read(dir, 20); err == nil {
				t.Errorf("%s: byte %d may be anything", kind, i)
			}
		}
		if err := os.WriteFile(name, whole, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// A state whose model was not written, because the process was killed, is deleted.
func TestRemoveRemains(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "[not] a pattern")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(dir, 1, modelfile.System{Type: "stat", Config: "{}"}, []byte{1}, nil); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"checkpoint-0000000000000002.state", ".checkpoint-0000000000000002.jubatus.123.tmp"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := RemoveRemains(dir); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Read(dir, 1); err != nil {
		t.Error(err)
	}
	if entries, err := os.ReadDir(dir); len(entries) != 2 || err != nil {
		t.Errorf("remaining: %v, %v", entries, err)
	}
}

func FuzzRead(f *testing.F) {
	dir := f.TempDir()
	if err := Write(dir, 1, modelfile.System{Type: "stat", Config: "{}"}, []byte{0x90}, []byte("state")); err != nil {
		f.Fatal(err)
	}
	var whole [2][]byte
	for i, kind := range []string{models, states} {
		var err error
		if whole[i], err = os.ReadFile(path(dir, 1, kind)); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(whole[0], whole[1])
	f.Add(whole[0], whole[1][:headerSize])
	f.Fuzz(func(t *testing.T, model, state []byte) {
		for kind, content := range map[string][]byte{models: model, states: state} {
			if err := os.WriteFile(path(dir, 1, kind), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, rest, err := Read(dir, 1); err == nil && !bytes.HasSuffix(state, rest) {
			t.Errorf("the state %q is read as %q", state, rest)
		}
	})
}
