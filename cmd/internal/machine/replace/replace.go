// Package replace has the steps by which commands replace the data of wanted models: "cluster load" with a file, and
// "model rollback" with a version or a file. A command prepares its targets, gives the data to a machine, and records
// that as their source. The agent of that machine does the rest; see package wanted.
package replace

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// Client replaces models in one cluster.
type Client struct{ diagnosis.Waiter }

// Target is a model as it was when a command decided to replace its data.
type Target struct {
	Name    string
	Cluster string
	Model   wanted.Model
	Config  string // the stored configuration

	// Restart is the configuration with which its servers must start again, or "" if they can continue.
	Restart string
	Broken  bool // whether the servers restart because none of them can use the present model

	Source *wanted.Source // set by Record
}

// Reconfigures reports whether the model gets another configuration.
func (t Target) Reconfigures() bool { return t.Restart != "" && t.Restart != t.Config }

// ChangesMoreThanGuesses is like Reconfigures, but ignores the declarations that "jubatus learn" infers from each run's data.
func (t Target) ChangesMoreThanGuesses() bool {
	if !t.Reconfigures() {
		return false
	}
	if !fits(t.Model.Type, t.Config, t.Restart) {
		return true
	}

	present, _ := config.Parse([]byte(t.Config)) // both configurations are valid, because fits has parsed them
	next, _ := config.Parse([]byte(t.Restart))
	return !declared.Compatible(present, next)
}

// Settled returns an error while a model's configuration or data are being replaced.
func Settled(name string, m wanted.Model) error {
	if m.Paused() || m.Source != nil {
		return fmt.Errorf("the last change of %s is not complete yet; see jubatus model list", name)
	}
	return nil
}

// Same reports whether two configurations are equal.
func Same(a, b string) bool {
	x, errX := config.Parse([]byte(a))
	y, errY := config.Parse([]byte(b))
	return errX == nil && errY == nil && config.Equal(x, y)
}

// configFor returns the configuration for a model whose new data were learned with the configuration learned. With exact,
// or if the data do not fit the present configuration, the result is learned. Otherwise the present one stays, except for
// its declarations of columns: a loaded model brings its own, but clear returns to those of the stored configuration.
func configFor(typ, present, learned string, exact bool) string {
	if Same(present, learned) {
		return present
	}
	if exact || !fits(typ, present, learned) {
		return learned
	}

	own, _ := config.Parse([]byte(present)) // both configurations are valid, because fits has parsed them
	other, _ := config.Parse([]byte(learned))
	combined := declared.WithColumnsOf(own, other)
	switch {
	case declared.Same(own, other):
		return present
	case config.Equal(combined, other): // returning the text unchanged keeps the user's formatting
		return learned
	}
	return config.Encode(combined)
}

// fits reports whether servers with a configuration can load a model that was learned with another.
func fits(typ, present, learned string) bool {
	v, err := config.Parse([]byte(present))
	return err == nil && durable.Keeps(typ, learned, v)
}

// Prepare returns the target for data that were learned with the configuration learned. The model gets that
// configuration if the data need it, or with exact if it differs at all. Prepare changes nothing.
func (c Client) Prepare(ctx context.Context, name, learned string, exact bool) (Target, error) {
	all, err := diagnosis.Observe(ctx, c.Coordinator, c.Network, name)
	if err != nil {
		return Target{}, err
	}
	i := slices.IndexFunc(all, func(o diagnosis.Observation) bool { return o.Name == name && o.Model.ID != "" })
	if i < 0 {
		return Target{}, diagnosis.ErrDeleted
	}
	o := all[i]
	t := Target{Name: name, Cluster: o.Cluster.Name, Model: o.Model, Broken: o.Broken()}
	if err := Settled(name, t.Model); err != nil {
		return t, err
	}
	stored, err := coord.ReadConfig(ctx, c.Coordinator, o.Cluster.Type, t.Cluster)
	if err != nil {
		return t, err
	}
	t.Config = string(stored)
	switch next := configFor(t.Model.Type, t.Config, learned, exact); {
	case next != t.Config:
		t.Restart = next
		err = c.Network.CheckConfig(ctx, c.Coordinator, t.Model, next)
	case t.Broken:
		t.Restart = t.Config
	}
	return t, err
}

// Upload gives an archive to a machine, and returns it as a source for Record.
func (c Client) Upload(ctx context.Context, a *backup.Archive) (*wanted.Source, error) {
	record, err := wanted.Read(ctx, c.Coordinator)
	if err != nil {
		return nil, err
	}
	machines, err := c.Network.ProbedMachines(ctx, c.Coordinator)
	if err != nil {
		return nil, err
	}
	return c.Network.Upload(ctx, record, machines, a.Content())
}

// ErrOvertaken is the error for a model that is no longer as a command has seen it.
var ErrOvertaken = errors.New("nothing was changed, because another command has changed the model meanwhile")

// Record makes a file the source of some targets, all or none.
func (c Client) Record(ctx context.Context, targets []Target, file wanted.Source) error {
	for i, t := range targets {
		source := file
		source.Replace = true
		source.Config, source.Broken = t.Restart, t.Broken
		targets[i].Source = &source
	}
	return wanted.Change(ctx, c.Coordinator, func(r *wanted.Record) error {
		for _, t := range targets {
			if err := c.setSource(ctx, r, t); err != nil {
				return err
			}
		}
		return r.CheckSource(&file)
	})
}

func (c Client) setSource(ctx context.Context, r *wanted.Record, t Target) error {
	m := r.Models[t.Cluster]
	own := func(s *wanted.Source) bool { return s != nil && s.File == t.Source.File }
	switch {
	case own(m.Source), own(m.Loaded):
		return nil
	case m.ID != t.Model.ID || m.Deleted:
		return diagnosis.ErrDeleted
	}
	stored, err := coord.ReadConfig(ctx, c.Coordinator, m.Type, t.Cluster)
	if err != nil {
		return err
	}
	if m.Challenger != t.Model.Challenger || Settled(t.Name, m) != nil || string(stored) != t.Config {
		return ErrOvertaken
	}
	m.Source = t.Source
	r.Models[t.Cluster] = m
	return nil
}

// Result is what a replacement has done.
type Result struct {
	Servers int
	Undo    versions.Undo // only its version number is set
}

// Await waits until a recorded target answers with its new data.
func (c Client) Await(ctx context.Context, t Target) (Result, error) {
	m := t.Model
	m.Source = t.Source
	servers, loaded, err := c.Load(ctx, t.Name, m)
	if err == nil && t.Restart != "" {
		err = c.Waiter.Model(ctx, t.Name, m.ID, nil)
	}
	return Result{servers, versions.Undo{Version: activity.Version{Number: loaded.Undo}, Lacking: loaded.NoUndo}}, err
}

// Advice returns the lines that say how to undo the replacement of the model with a name or an address.
func Advice(name string, undo versions.Undo) string {
	switch {
	case undo.Number != 0:
		return fmt.Sprintf("To undo that: jubatus model rollback %s --to %d\n", shell.Quote(name), undo.Number)
	case undo.Lacking != "":
		return "The replaced model is not a version, because " + activity.Visible(undo.Lacking, 1000) + "\n"
	}
	return ""
}

// ChallengerNote returns a line on the challenger of a target, unless it has none or the challenger is replaced, too.
func (c Client) ChallengerNote(ctx context.Context, t Target) string {
	record, err := wanted.Read(ctx, c.Coordinator)
	other := record.Models[wanted.Rival(t.Cluster)]
	own := func(s *wanted.Source) bool { return s != nil && s.File == t.Source.File }
	if err != nil || !other.Challenger || other.Deleted || own(other.Source) || own(other.Loaded) {
		return ""
	}
	return fmt.Sprintf("The challenger keeps what it has learned, so a promotion would undo this. To end it: jubatus model try %s --stop\n", t.Name)
}
