package copies

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const run, epoch = 7, 3

var origin = Origin{"server", run, epoch}

// batchOf returns a batch whose records are their numbers as texts.
func batchOf(after uint64, numbers ...uint64) Batch {
	b := Batch{Origin: origin, After: after, Last: after}
	for _, n := range numbers {
		b.add(n, []byte(fmt.Sprint(n)))
	}
	return b
}

// modelWith returns the version of a model that has the updates up to a number.
func modelWith(last uint64) changes.ModelVersion {
	return changes.ModelVersion{Epoch: epoch, Changes: changes.VersionVector{run: last}}
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type holder struct {
	*Store
	t     *testing.T
	model changes.ModelVersion
}

func openHolder(t *testing.T, dir string) *holder {
	h := &holder{NewStore(dir, journal.Process, func(Origin, []byte) {}), t, modelWith(0)}
	succeed(t, h.Open())
	t.Cleanup(func() { succeed(t, h.Close()) })
	return h
}

func (h *holder) version() (changes.ModelVersion, error) { return h.model, nil }

func (h *holder) hold(b Batch, want uint64) {
	h.t.Helper()
	if has, err := h.Hold(b, h.version); err != nil || has != want {
		h.t.Errorf("after the batch from %d to %d, it has %d, want %d: %v", b.After, b.Last, has, want, err)
	}
}

// expect checks which records a model can borrow.
func (h *holder) expect(model changes.ModelVersion, want string) {
	h.t.Helper()
	var records []string
	last := model.Changes[run]
	succeed(h.t, h.Read(model, run, func(_ Origin, number uint64, record []byte) error {
		records, last = append(records, string(record)), number
		return nil
	}))

	if got, reach := fmt.Sprint(records), h.Reach(model)[run]; got != want || reach != last {
		h.t.Errorf("a model with %v can borrow %s, want %s; it would reach %d", model.Changes, got, want, reach)
	}
}

func TestEachCopyIsBorrowedOnce(t *testing.T) {
	dir := t.TempDir()
	h := openHolder(t, dir)
	h.hold(batchOf(0, 2, 3), 3)
	h.hold(batchOf(3, 6), 6)
	h.hold(batchOf(2, 3, 6, 7), 7) // as after a lost answer

	for _, h := range []*holder{h, openHolder(t, dir)} {
		h.expect(modelWith(0), "[2 3 6 7]")
		h.expect(modelWith(4), "[6 7]")
		h.expect(modelWith(7), "[]")
		h.expect(changes.ModelVersion{Epoch: epoch + 1}, "[]")
	}
}

func TestNoBatchLeavesAGap(t *testing.T) {
	h := openHolder(t, t.TempDir())
	h.model = modelWith(4)
	h.hold(batchOf(6, 8), 4)
	h.expect(h.model, "[]")

	h.hold(batchOf(4, 6, 8), 8)
	h.expect(h.model, "[6 8]")
	h.expect(modelWith(3), "[]")

	// The same numbers in a model of another epoch say nothing about these updates.
	h.model = changes.ModelVersion{Epoch: epoch - 1, Changes: changes.VersionVector{run: 20}}
	h.hold(batchOf(20, 21), 0)
}

func TestPruning(t *testing.T) {
	for name, test := range map[string]struct {
		lowWaterMark changes.LowWaterMark
		model        changes.ModelVersion
		segments     int
	}{
		"only the holder has them":    {changes.LowWaterMark{Epoch: epoch}, modelWith(9), 3},
		"all models have the first":   {changes.LowWaterMark{Epoch: epoch, Changes: changes.VersionVector{run: 5}}, modelWith(9), 2},
		"all models have both":        {changes.LowWaterMark{Epoch: epoch, Changes: changes.VersionVector{run: 9}}, modelWith(9), 1},
		"the model was cleared":       {changes.LowWaterMark{Epoch: epoch + 1}, changes.ModelVersion{Epoch: epoch + 1}, 1},
		"they are of the next epoch":  {changes.LowWaterMark{Epoch: epoch - 1, Changes: changes.VersionVector{run: 9}}, changes.ModelVersion{Epoch: epoch - 1}, 3},
		"updates before them are off": {changes.LowWaterMark{Epoch: epoch}, modelWith(1), 1},
	} {
		t.Run(name, func(t *testing.T) {
			h := openHolder(t, t.TempDir())
			h.model = modelWith(2)
			h.hold(batchOf(2, 5), 5)
			succeed(t, h.Prune(changes.LowWaterMark{Epoch: epoch}, h.model))
			h.hold(batchOf(5, 9), 9)

			succeed(t, h.Prune(test.lowWaterMark, test.model))
			if files, _ := filepath.Glob(filepath.Join(h.dir, "*")); len(files) != test.segments {
				t.Errorf("the files are %v, want %d", files, test.segments)
			}
		})
	}
}

func TestAFullDiskHoldsNothing(t *testing.T) {
	h := openHolder(t, t.TempDir())
	h.hold(batchOf(0, 1), 1)

	free := disktest.Fill(h.dir)
	defer free()
	for range 2 {
		if _, err := h.Hold(batchOf(1, 2), h.version); err == nil {
			t.Error("a batch is acknowledged")
		}
	}
}

func TestInvalidBatches(t *testing.T) {
	beyondLast, truncated := batchOf(0, 1, 2), batchOf(0, 1)
	beyondLast.Last, truncated.records = 1, truncated.records[:2]

	for name, b := range map[string]Batch{
		"descending": batchOf(0, 2, 1), "not after": batchOf(3, 3), "beyond the last": beyondLast, "truncated": truncated,
	} {
		if _, err := ReadBatch(new(mpack.NewReader(b.Encode()))); !errors.Is(err, errInvalid) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func FuzzReadBatch(f *testing.F) {
	f.Add(batchOf(0).Encode())
	f.Add(batchOf(3, 4, 9).Encode())
	f.Fuzz(func(t *testing.T, content []byte) {
		b, err := ReadBatch(new(mpack.NewReader(content)))
		if err != nil {
			return
		}
		again, err := ReadBatch(new(mpack.NewReader(b.Encode())))
		if err != nil || !bytes.Equal(again.Encode(), b.Encode()) {
			t.Errorf("%+v is read as %+v: %v", b, again, err)
		}
	})
}

// holderAfterFailedSync returns a holder that has stored the update 1, and has failed twice to sync the update 2.
func holderAfterFailedSync(t *testing.T) (h *holder, disks *disktest.Volatile) {
	dir := t.TempDir()
	disks = disktest.Watch(t, dir)
	h = &holder{NewStore(dir, journal.Always, func(Origin, []byte) {}), t, modelWith(0)}
	h.hold(batchOf(0, 1), 1)

	defer disks.FailSyncs(dir)()
	for range 2 {
		if _, err := h.Hold(batchOf(1, 2), h.version); err == nil {
			t.Error("a copy is acknowledged although its sync has failed")
		}
	}
	if h.Reach(modelWith(0))[run] < 1 {
		t.Error("the acknowledged copy is forgotten while the disk fails")
	}
	return h, disks
}

func TestCopiesAfterFailedSyncSurviveAPowerFailure(t *testing.T) {
	h, disks := holderAfterFailedSync(t)
	h.hold(batchOf(1, 2, 3), 3)
	succeed(t, h.Close())

	disks.CutPower(h.dir)
	openHolder(t, filepath.Dir(h.dir)).expect(modelWith(0), "[1 2 3]")
}

// The kernel has dropped the batch that it could not write, so no later batch continues it.
func TestLostBatchIsRequestedAgain(t *testing.T) {
	h, disks := holderAfterFailedSync(t)
	disks.Remount(h.dir)
	h.hold(batchOf(2, 3), 1)
	h.hold(batchOf(1, 2, 3), 3)
	h.expect(modelWith(0), "[1 2 3]")
	succeed(t, h.Close())
}
