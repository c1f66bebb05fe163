package programs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// Each start with --fresh leaves a model. The size 0 stands for one that has learned nothing, and has a long log.
func TestFreshDeletesOnlyEmptyModels(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct{ sizes, want []int }{
		"empty models":   {[]int{10, 0, 0, 0, 0}, []int{10, 0, 0}},
		"small models":   {[]int{9000, 10, 20, 30}, []int{9000, 10, 20, 30}},
		"similar models": {[]int{9000, 8000, 7000, 6000}, []int{9000, 8000, 7000, 6000}},
	} {
		h := home{path: filepath.Join(t.TempDir(), "stat"), replaces: true}
		for _, size := range test.sizes {
			next := uint64(1 + size)
			must(os.MkdirAll(h.state(), 0o700))
			must(checkpoint.Write(h.state(), next, modelfile.System{Type: "stat"}, make([]byte, 1+size), nil))
			log, err := journal.Open(h.state(), next, journal.Process)
			must(err)
			must(log.Close())
			must(os.WriteFile(filepath.Join(h.path, "log"), make([]byte, 100_000-size), 0o600))
			must(os.WriteFile(filepath.Join(h.path, "size"), []byte(strconv.Itoa(size)), 0o600))
			must(h.create())
		}

		var got []int
		for _, folder := range h.setAside() {
			text, err := os.ReadFile(filepath.Join(folder, "size"))
			must(err)
			size, err := strconv.Atoi(string(text))
			must(err)
			got = append(got, size)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %v stay, want %v", name, got, test.want)
		}
	}
}

func TestSavedModelKeepsItsFolder(t *testing.T) {
	h := home{path: t.TempDir()}
	err := errors.Join(os.Mkdir(h.state(), 0o700), checkpoint.Write(h.state(), 1, modelfile.System{Type: "stat"}, []byte{0}, nil))
	if err != nil || hasOwnModel(h.path) {
		t.Errorf("an empty model counts: %v", err)
	}
	if err := os.WriteFile(filepath.Join(h.path, "saved.jubatus"), nil, 0o600); err != nil || !hasOwnModel(h.path) {
		t.Errorf("a saved model does not count: %v", err)
	}
}
