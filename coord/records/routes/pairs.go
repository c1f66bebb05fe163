package routes

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Pairs holds the model names whose calls do not simply go to the cluster of the same name. The zero value is empty. Its methods
// may be called concurrently.
type Pairs struct{ all atomic.Pointer[[]wanted.Pair] }

// All returns the pairs. The caller must not change them.
func (p *Pairs) All() []wanted.Pair {
	if all := p.all.Load(); all != nil {
		return *all
	}
	return nil
}

// Set replaces the pairs.
func (p *Pairs) Set(all []wanted.Pair) { p.all.Store(&all) }

// Names returns the pairs for translating names.
func (p *Pairs) Names() wanted.Names { return p.All() }

// Find returns the pair of a name, or nil.
func (p *Pairs) Find(typ string, name []byte) *wanted.Pair {
	all := p.All()
	for i := range all {
		if all[i].Name == string(name) && all[i].Type == typ {
			return &all[i]
		}
	}
	return nil
}

// Models returns the clusters that clients can call, under the names of their models. It leaves out challengers.
func (p *Pairs) Models(clusters []activity.Cluster) (models []activity.Cluster) {
	names := p.Names()
	for _, c := range clusters {
		if !names.Challenges(c.Type, c.Name) {
			models = append(models, activity.Cluster{Type: c.Type, Name: names.Model(c.Type, c.Name)})
		}
	}
	return models
}

// Read updates the pairs from the record of wanted models. It keeps the old pairs if the record is damaged or of a later format.
func (p *Pairs) Read(ctx context.Context, c coord.Coordinator) error {
	_, err := p.read(ctx, c)
	return err
}

// read is like Read, but also returns the record, which is empty if it could not be parsed.
func (p *Pairs) read(ctx context.Context, c coord.Coordinator) (wanted.Record, error) {
	node, err := c.Get(ctx, wanted.Path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return wanted.Record{}, err
	}
	record, err := wanted.Parse(node.Data)
	if err != nil {
		return wanted.Record{}, nil
	}
	p.Set(record.Pairs())
	return record, nil
}

// Follow reads the pairs after each change until ctx is done, for a proxy without a Table.
func (p *Pairs) Follow(ctx context.Context, c coord.Coordinator) {
	for changes := c.Watch(ctx, wanted.Path); ctx.Err() == nil; {
		if p.Read(ctx, c) != nil {
			wait.Sleep(ctx, period)
		} else {
			wait.For(ctx, changes)
		}
	}
}
