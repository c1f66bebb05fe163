package folders

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

func TestSavesOfModels(t *testing.T) {
	m := Models{Saves: t.TempDir(), Base: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	at := func(path string, hour int64) error { return os.Chtimes(path, time.Time{}, time.Unix(hour*3600, 0)) }
	state := func(name, path, text string, hour int64) {
		path = filepath.Join(States(m.Base, "stat", name), path)
		must(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600), at(path, hour))
	}
	has := func(pattern string, want ...string) {
		t.Helper()
		if got, _ := fs.Glob(os.DirFS(m.Saves), pattern); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", pattern, got, want)
		}
	}
	// One port has served a, which was scaled down, then a model that was deleted, and then b at another address.
	state("a", "h_1/lock", "", 1)
	state("a", "h_1/member.json", `{"leaving": true}`, 3)
	state("b", "g_1/lock", "", 5)
	for name, hour := range map[string]int64{"h_1_stat_a": 2, "h_1_stat_deleted": 4, "h_1_stat_b": 6, "h_2_stat_deleted": 6} {
		path := filepath.Join(m.Saves, name+".jubatus")
		must(modelfile.Write(path, 0o600, modelfile.System{Type: "stat", Config: "{}"}, []byte{0x90}), at(path, hour))
	}
	m.AdoptShared()
	must(m.Claim("stat", "a", "1"), m.Claim("stat", "b", "2"), m.Claim("stat", "b", "2"))
	has("*.jubatus", "h_1_stat_deleted.jubatus", "h_2_stat_deleted.jubatus")
	has("*/*.jubatus", "stat_a/h_1_stat_a.jubatus", "stat_b/h_1_stat_b.jubatus")

	must(m.Claim("stat", "b", "3")) // another model with the name
	has("stat_b/*", "stat_b/"+idFile)
	state("b", "g_2/lock", "", 7)
	must(m.Erase("stat", "b"), m.EraseSaves("stat", "b"), m.Erase("stat", "b"), m.EraseSaves("stat", "b"))
	has("stat_b")
	saves, _ := fs.Glob(os.DirFS(m.Saves), "stat_b@*/*.jubatus")
	states, _ := fs.Glob(os.DirFS(States(m.Base, "stat", "b")), "*")
	if len(saves) != 1 || !slices.Equal(states, []string{"g_1"}) {
		t.Errorf("the saves %q and the states %q are left, want those of the earlier model", saves, states)
	}

	must(m.Claim("stat", "b", "2"), m.Erase("stat", "b"), m.EraseSaves("stat", "b")) // a restore has brought the earlier model back
	has("*/*.jubatus", "stat_a/h_1_stat_a.jubatus")
	if _, err := os.Stat(States(m.Base, "stat", "b")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the state directories are left: %v", err)
	}
}
