package replica

import "context"

// Retention says for how long a model that is set aside stays.
type Retention uint8

// The retentions.
const (
	Previous Retention = iota + 1 // until there are two later ones
	Brief                         // until the next one; for a model that only a part of a command has had
	Unmerged                      // until the user deletes it
)

// Aside is a state directory with a model that has been replaced.
type Aside struct {
	Dir string // empty if the model had learned nothing
	// Shared is set if its journal continues with the records of the present model, because the disk was full.
	Shared bool
}

// Switch replaces a model.
type Switch struct {
	// File has exactly the new model and the server's configuration. It is in the state directory, and becomes a
	// checkpoint, so that updates wait for no copy of the model. It may be empty.
	File string
	Size int // of the model

	Keep   Retention // for the present model; 0 if it is not set aside
	Before func()    // is called when no update changes the present model anymore; may be nil
	Commit func()    // replaces the model, which is locked
}

// Switcher replaces the model of a replica. *durable.Store implements it, and documents the methods.
type Switcher interface {
	Switch(ctx context.Context, s Switch) (Aside, error)
	Retire(ctx context.Context, keep Retention) (Aside, error)
}

// SwitcherOf returns the one for a journal.
func SwitcherOf(j Journal) Switcher {
	if s, ok := j.(Switcher); ok {
		return s
	}
	return diskless{j}
}

// diskless is the Switcher of a journal without a state directory, which sets nothing aside.
type diskless struct{ Journal }

func (d diskless) Switch(ctx context.Context, s Switch) (Aside, error) {
	return Aside{}, d.Replace(ctx, s.Size, s.Commit)
}

func (diskless) Retire(context.Context, Retention) (Aside, error) { return Aside{}, nil }
