package durable

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
)

// A server continues with the free default directory that its cluster needs most, and never with one of another cluster.
func TestChoiceOfADefaultDirectory(t *testing.T) {
	const none Rank = 255
	for name, test := range map[string]struct {
		own, other Rank // the directories for the server's address, and for another one
		inUse      bool // the other directory
		want       string
	}{
		"only another member":        {none, RankEnrolled, false, "other"},
		"only a former member":       {none, RankFormer, false, "other"},
		"only a running member":      {none, RankEnrolled, true, ""},
		"only another cluster":       {none, RankForeign, false, ""},
		"two members":                {RankEnrolled, RankEnrolled, false, "own"},
		"two former members":         {RankFormer, RankFormer, false, "own"},
		"only the other is a member": {RankFormer, RankEnrolled, false, "other"},
		"its own is foreign":         {RankForeign, RankFormer, false, "other"},
	} {
		folder := t.TempDir()
		for text, rank := range map[string]Rank{"own": test.own, "other": test.other} {
			if rank == none {
				continue
			}
			s := openServer(t, filepath.Join(folder, text))
			s.push(text)
			succeed(t, os.WriteFile(filepath.Join(s.Dir, "rank"), []byte{byte(rank)}, 0o600))
			if !test.inUse {
				s.shutDown()
			}
		}

		s := openServer(t, filepath.Join(folder, "own"), func(o *Options) {
			o.Default = true
			o.Rank = storedRank
		})
		if s.notes.text != test.want {
			t.Errorf("%s: the server has the model %q, want %q", name, s.notes.text, test.want)
		}
	}
}

func TestFailedSyncLeavesNoClusterID(t *testing.T) {
	d := stateDirectory{Options: &Options{Dir: t.TempDir(), Default: true, ID: "cluster"}}
	disktest.Watch(t, d.Dir).FailSyncs(d.Dir)
	if d.createAndLock() == nil {
		t.Fatal("the sync has succeeded")
	}
	if id := readClusterID(d.Dir); id != "" {
		t.Errorf("the next start would take the id %q for stored", id)
	}
}

// storedRank returns the rank that a test has written into a directory.
func storedRank(dir string) Rank {
	rank, err := os.ReadFile(filepath.Join(dir, "rank"))
	if err != nil {
		return RankUnknown
	}
	return Rank(rank[0])
}
