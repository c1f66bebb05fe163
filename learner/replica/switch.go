package replica

import "context"

// Retention says how long a model that is set aside is kept.
type Retention uint8

const (
	Previous Retention = iota + 1 // until two later models are set aside
	Brief                         // until the next Brief model; for one that existed only during a command
	Unmerged                      // until the user deletes it
)

// Aside is a state directory with a model that has been replaced.
type Aside struct {
	Dir string // empty if the model had learned nothing
	// Shared is set if the directory's journal continues with the records of the current model, because the disk was full.
	Shared bool
}

// Switch describes the replacement of a model.
type Switch struct {
	// File is the path of a model file with exactly the new model and the server's configuration, or empty. It is in the state
	// directory, and becomes a checkpoint, so that updates need not wait for a copy of the model.
	File string
	Size int // the size of the new model

	Keep   Retention // how long to keep the current model; 0 if it is not set aside
	Before func()    // is called when no update changes the present model anymore; may be nil
	Commit func()    // replaces the model, which is locked
}

// Switcher replaces the model of a replica. *durable.Store implements it, and documents the methods.
type Switcher interface {
	Switch(ctx context.Context, s Switch) (Aside, error)
	Retire(ctx context.Context, keep Retention) (Aside, error)
}

// SwitcherOf returns the Switcher for j.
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
