package wanted

import (
	"context"
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
)

// A restore brings back no deleted model, and continues no change or removal that was under way during the backup.
func TestRestoreBeginsAgain(t *testing.T) {
	r := Record{
		Models: map[string]Model{
			"m":       {ID: "1", Fallback: &Fallback{}, Receives: true, Trial: Trial{Noted: true}},
			"deleted": {ID: "2", Deleted: true},
		},
		Leaving: map[string]Departure{"a": {}},
	}
	source := Source{File: "F"}
	restored := r.Restore(map[string]string{"m": "saved", "deleted": "saved"}, source)

	want := Model{ID: "1", Restored: "F", NextConfig: "saved", Source: &source}
	if len(restored) != 1 || !r.Models["m"].equal(want) {
		t.Errorf("the restored models are %+v", restored)
	}
	if !r.Models["deleted"].Deleted || len(r.Leaving) > 0 {
		t.Errorf("the record is %s", r.Text())
	}
}

// A restored model takes over the present history only from a model with its name and type that is not deleted.
func TestKeepHistories(t *testing.T) {
	history := Versions{ID: "present"}
	for name, test := range map[string]struct {
		cluster string
		present Model
		want    string
	}{
		"the same cluster":   {"m", Model{Type: "stat", Versions: history}, "present"},
		"after a promotion":  {"m@2", Model{Type: "stat", Versions: history}, "present"},
		"another name":       {"other", Model{Type: "stat", Versions: history}, "saved"},
		"another type":       {"m", Model{Type: "graph", Versions: history}, "saved"},
		"a deleted model":    {"m", Model{Type: "stat", Versions: history, Deleted: true}, "saved"},
		"it has no versions": {"m", Model{Type: "stat"}, "saved"},
	} {
		r := Record{Models: map[string]Model{"m": {Type: "stat", Versions: Versions{ID: "saved"}}}}
		r.KeepHistories(Record{Models: map[string]Model{test.cluster: test.present}})
		if got := r.Models["m"].Versions.ID; got != test.want {
			t.Errorf("%s: the history is %q, want %q", name, got, test.want)
		}
	}
}

// A model cannot get a file on a machine that is being removed.
func TestCheckSource(t *testing.T) {
	r := Record{Leaving: map[string]Departure{"a": {}}}
	for source, valid := range map[*Source]bool{nil: true, {Machine: "a"}: false, {Machine: "b"}: true} {
		if err := r.CheckSource(source); (err == nil) != valid {
			t.Errorf("%+v: got %v", source, err)
		}
	}
}

// Other tools may change a wanted model neither by its name nor by that of its cluster.
func TestRefuseAfterAPromotion(t *testing.T) {
	c := openFake(t)
	succeed(t, Update(t.Context(), c, setModel("m@2", Model{Type: "stat"})))

	for name, refused := range map[string]bool{"m": true, "m@2": true, "other": false} {
		if err := Refuse(t.Context(), c, "stat", name); (err != nil) != refused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// Release 1.3.0 cannot read a record with versions or a challenger, which it would drop.
func TestHistoriesAndChallengersNeedALaterFormat(t *testing.T) {
	versioned := Record{Models: map[string]Model{"m": {Versions: Versions{ID: "H"}}}}
	for _, r := range []Record{versioned, rivals(Model{}, Model{Challenger: true})} {
		if got, err := Parse(r.Text()); err != nil || got.Version != recordFormatVersion {
			t.Errorf("%s: %v", r.Text(), err)
		}
	}
}

// faultyCoordinator is a Coordinator that cannot read the node at one path, or replace that at another.
type faultyCoordinator struct {
	coord.Coordinator
	unreadable, unwritable string
}

func (c faultyCoordinator) Get(ctx context.Context, path string) (coord.Node, error) {
	if path == c.unreadable {
		return coord.Node{}, errInjected
	}
	return c.Coordinator.Get(ctx, path)
}

func (c faultyCoordinator) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if path == c.unwritable {
		return 0, errInjected
	}
	return c.Coordinator.Replace(ctx, path, data, version)
}

// A missing record is empty. One that cannot be read is never taken for that.
func TestUnreadRecordIsNotEmpty(t *testing.T) {
	if r, err := Read(t.Context(), openFake(t)); err != nil || len(r.Models) > 0 {
		t.Errorf("a missing record is %+v: %v", r, err)
	}

	c := faultyCoordinator{Coordinator: openFake(t), unreadable: Path}
	if _, err := Read(t.Context(), c); !errors.Is(err, errInjected) {
		t.Errorf("Read returns %v", err)
	}
	if err := Update(t.Context(), c, setModel("m", Model{})); !errors.Is(err, errInjected) {
		t.Errorf("Update returns %v", err)
	}
}

// The error of a command has a warning only if its change was sent, and so may have been stored.
func TestChangeWarnsOfAnUncertainWrite(t *testing.T) {
	c := faultyCoordinator{Coordinator: openFake(t), unwritable: Path}
	succeed(t, Change(t.Context(), c, setModel("m", Model{})))

	refuse := func(*Record) error { return errInjected }
	if err := Change(t.Context(), c, refuse); !errors.Is(err, errInjected) || errors.Unwrap(err) != nil {
		t.Errorf("a refused change returns %v", err)
	}
	if err := Change(t.Context(), c, setModel("other", Model{})); !errors.Is(errors.Unwrap(err), errInjected) {
		t.Errorf("a failed write returns %v", err)
	}
}
