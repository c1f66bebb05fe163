package waiting

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// machine has a store with a default label, on a disk that can lose its power.
type machine struct {
	*testing.T
	*Store
	now   time.Time
	disks *disktest.Volatile
	dir   string
}

func newMachine(t *testing.T) *machine {
	root := t.TempDir()
	m := &machine{T: t, now: time.Now(), disks: disktest.Watch(t, root), dir: filepath.Join(root, "state")}
	m.must(os.Mkdir(m.dir, 0o700))
	m.Store = withDefault(t, m.dir, &m.now, "")
	return m
}

func (m *machine) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *machine) predict(datum string) string { return m.Add([]byte(datum), nil) }

func (m *machine) label(id string) {
	m.Helper()
	_, err := m.Mark(nil, id, []byte("yes"))
	m.must(errors.Join(err, m.Commit()))
}

// failPower continues with a new store, which has only what was synced.
func (m *machine) failPower() {
	m.disks.Copy(m.dir, m.dir+"+")
	m.dir += "+"
	m.disks.CutPower(m.dir)
	m.Store = withDefault(m.T, m.dir, &m.now, "")
}

// wantLessons lets all predictions expire.
func (m *machine) wantLessons(want ...string) {
	m.Helper()
	m.now = m.now.Add(time.Hour)
	if got := lessons(m.T, m.Store); !slices.Equal(got, want) {
		m.Errorf("the lessons are %q, want %q", got, want)
	}
}

func TestALabelSurvivesAPowerFailure(t *testing.T) {
	m := newMachine(t)
	m.predict("earlier")
	m.label(m.predict("clicked"))
	m.predict("too late")

	m.failPower()
	m.wantLessons("earlier=no", "clicked=yes")
}

func TestATakenPredictionDoesNotReturn(t *testing.T) {
	m := newMachine(t)
	taken := m.predict("taken")
	m.predict("other")
	m.must(m.Sync())
	_, err := m.Take(taken)
	m.must(errors.Join(err, m.Commit()))

	m.failPower()
	m.wantLessons("other=no")
}

func TestOnlyLabelsWaitForTheDiskOfAHastyStore(t *testing.T) {
	m := newMachine(t)
	m.SetHasty()
	_, err := m.Take(m.predict("taken"))
	m.must(err)
	if !m.Committed() {
		t.Error("the end of a prediction waits for the disk")
	}

	m.label(m.predict("clicked"))
	m.failPower()
	m.wantLessons("clicked=yes")
}

func TestInheritedPredictionsSurviveAPowerFailure(t *testing.T) {
	leaving, heir := newMachine(t), newMachine(t)
	leaving.label(leaving.predict("clicked"))
	heir.must(errors.Join(leaving.HandOver(heir.Inherit), heir.Commit(), leaving.Commit()))

	leaving.failPower()
	leaving.wantLessons()
	heir.failPower()
	heir.wantLessons("clicked=yes")
}

func TestALostLabelDoesNotBecomeTheDefault(t *testing.T) {
	m := newMachine(t)
	m.label(m.predict("clicked"))
	m.predict("other")
	m.must(m.Sync())
	m.must(os.RemoveAll(filepath.Join(m.dir, "waiting"+labelsSuffix)))

	m.failPower()
	m.wantLessons("other=no")
}

// The client may try again. If it does not succeed, the prediction is not learned at all.
func TestALabelThatTheDiskRefusesFails(t *testing.T) {
	m := newMachine(t)
	obstacle := filepath.Join(m.dir, "waiting"+labelsSuffix)
	m.must(os.WriteFile(obstacle, nil, 0o600))
	abandoned, retried := m.predict("abandoned"), m.predict("retried")
	for _, id := range []string{abandoned, retried} {
		if _, err := m.Mark(nil, id, []byte("yes")); err == nil || outcome.OfText(err.Error()).Effect != outcome.NoEffect {
			t.Errorf("the label returns %v", err)
		}
	}

	m.must(os.Remove(obstacle))
	m.now = m.now.Add(retryPause)
	m.label(retried)
	m.wantLessons("retried=yes")
}

// The power fails when the journal has several lessons, and their removal has not been synced.
func TestAllReplayedLessonsAreRemoved(t *testing.T) {
	m := newMachine(t)
	ids := []string{m.predict("a"), m.predict("b"), m.predict("c")}
	m.must(m.Close())

	m.Store = withDefault(t, "", &m.now, "")
	for range 3 * leastReplayed {
		m.Replayed("earlier")
	}
	m.Replayed(ids[0])
	m.Replayed(ids[1])
	if n := len(m.late.replayed); n > 2*leastReplayed {
		t.Errorf("the store remembers %d ids", n)
	}

	m.must(m.Open(filepath.Join(m.dir, "waiting"), nil))
	m.wantLessons("c=no")
}

// failSync lets the sync of a change fail, and repairs the disk.
func (m *machine) failSync(change func()) {
	m.Helper()
	defer m.disks.FailSyncs(m.dir)()
	change()
	if m.Sync() == nil {
		m.Error("the sync has succeeded")
	}
}

func TestPredictionsOutlastAFailedSync(t *testing.T) {
	m := newMachine(t)
	taken := m.predict("taken")
	m.must(m.Sync())

	var during string
	m.failSync(func() {
		during = m.predict("during")
		_, err := m.Take(taken)
		m.must(err)
	})
	m.predict("later")
	m.label(during)

	m.failPower()
	m.wantLessons("during=yes", "later=no")
}

// The store has a label whose sync has failed, so the next commit counts it as safe.
func TestLabelsOutlastAFailedSync(t *testing.T) {
	m := newMachine(t)
	failed, later := m.predict("failed"), m.predict("later")
	m.must(m.Sync())

	m.failSync(func() {
		_, err := m.Mark(nil, failed, []byte("yes"))
		m.must(err)
	})
	m.must(m.Commit())
	m.label(later)

	m.failPower()
	m.wantLessons("failed=yes", "later=yes")
}

// The kernel can drop what it has failed to write before the store writes it again.
func TestNoPredictionFollowsAHole(t *testing.T) {
	m := newMachine(t)
	m.failSync(func() {
		m.predict("dropped")
		_, err := m.disk.active.file.WriteAt(make([]byte, headSize), int64(len(magic)))
		m.must(err)
	})
	m.label(m.predict("later"))

	m.failPower()
	m.wantLessons("later=yes")
}

// A file system that copies on write has no room to write a file again while it is full.
func TestNoSyncSucceedsBeforeTheRewrite(t *testing.T) {
	m := newMachine(t)
	id := m.predict("clicked")
	free := disktest.Fill(m.dir)
	defer free()
	m.failSync(func() {})
	if m.Sync() == nil {
		t.Error("a sync has succeeded without the prediction")
	}

	free()
	m.label(id)
	m.failPower()
	m.wantLessons("clicked=yes")
}

func TestAMirrorOutlastsAFailedSync(t *testing.T) {
	p := newPair(t)
	p.begin()
	during := p.owner.predict("during")
	changes, _, err := p.owner.NextChanges()
	p.owner.must(err)

	repair := p.holder.disks.FailSyncs(p.holder.dir)
	if p.holder.Mirrors().Follow("owner", "first", changes) == nil {
		t.Error("the sync has succeeded")
	}
	repair()
	p.owner.label(during)
	p.owner.label(p.owner.predict("later"))
	p.follow()

	p.holder.failPower()
	p.holder.must(p.holder.OpenMirrors())
	p.takeOver(true)
	p.holder.wantLessons("during=yes", "later=yes")
}
