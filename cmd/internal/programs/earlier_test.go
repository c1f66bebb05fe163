package programs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

func TestOnlyUnchangedHomesOfTheSameFileAreDeleted(t *testing.T) {
	const model = "/models/nightly.jubatus"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	writeCheckpoint := func(h home, next uint64) {
		must(checkpoint.Write(h.state(), next, modelfile.System{Type: "stat"}, []byte{0xc0}, nil))
	}
	writeJournal := func(h home, records int) {
		log, err := journal.Open(h.state(), 1, journal.Process)
		must(err)
		for range records {
			log.Append([]byte("update"))
		}
		must(errors.Join(log.Commit(), log.Close()))
	}

	folder := t.TempDir()
	var want []string
	for day, night := range []struct {
		name   string
		change func(home)
		stays  bool
	}{
		{name: "unchanged"},
		{name: "logged", change: func(h home) { must(os.WriteFile(h.path+"/log-2020-01-02T03-04-05.000", nil, 0o600)) }},
		{name: "learned", stays: true, change: func(h home) { writeCheckpoint(h, 7) }},
		{name: "killed", stays: true, change: func(h home) { writeJournal(h, 1) }},
		{name: "saved", stays: true, change: func(h home) { must(os.WriteFile(h.path+"/a_stat_monday.jubatus", nil, 0o600)) }},
		{name: "other file", stays: true, change: func(h home) { must(h.noteSource("/models/other.jubatus")) }},
		{name: "other state", stays: true, change: home.forgetSource},
		{name: "earlier release", stays: true, change: func(h home) {
			h.forgetSource()
			h.continues = true
			must(h.noteSource(model))
			if _, noted := h.source(); !noted.IsZero() {
				t.Error("the home of an earlier release may be deleted")
			}
		}},
		{name: "running", stays: true, change: func(h home) {
			f, err := os.Create(h.state() + "/lock")
			must(errors.Join(err, unix.Flock(int(f.Fd()), unix.LOCK_EX)))
			t.Cleanup(func() { f.Close() })
		}},
		{name: "unchanged again"},
		{name: "two days ago", stays: true},
		{name: "yesterday", stays: true},
		{name: "today", stays: true},
	} {
		h := home{path: filepath.Join(folder, fmt.Sprint("stat-", night.name))}
		must(errors.Join(os.MkdirAll(h.state(), 0o700), h.noteSource(model), h.pruneEarlier(model)))
		started := time.Date(2020, 1, 1+day, 0, 0, 0, 0, time.UTC)
		must(os.Chtimes(filepath.Join(h.path, sourceFile), started, started))
		writeCheckpoint(h, 1)
		writeJournal(h, 0)
		if night.change != nil {
			night.change(h)
		}
		if night.stays {
			want = append(want, h.path)
		}
	}

	slices.Sort(want)
	if got := files.Glob(folder, "*"); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
