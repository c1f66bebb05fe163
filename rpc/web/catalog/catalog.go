// Package catalog finds the models that a gateway serves by their names.
package catalog

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Model is a cluster of servers that has a configuration.
type Model struct {
	Service *service.Service
	Name    string
	Key     string // TYPE/NAME, which no other model has
}

// Catalog has the models of all types. The zero value does not know them yet. Its methods may be
// called concurrently.
type Catalog struct{ state atomic.Pointer[state] }

type state struct {
	all     []activity.Cluster
	byName  map[string][]*Model // the models by name, and also by Model.Key
	partial bool                // there may be further models
}

// ErrUnknown is the error of a catalog that has not been set.
var ErrUnknown = fmt.Errorf("%w: the gateway does not know the models yet", outcome.NotReady)

// Set replaces the models. It leaves out those of unknown types.
func (c *Catalog) Set(all []activity.Cluster) { c.set(all, false) }

// SetPartial is like Set for a list that may lack models. Find returns ErrUnknown for other names.
func (c *Catalog) SetPartial(some []activity.Cluster) { c.set(some, true) }

func (c *Catalog) set(all []activity.Cluster, partial bool) {
	s := &state{partial: partial, all: []activity.Cluster{}, byName: map[string][]*Model{}}
	for _, one := range all {
		if table, ok := service.Lookup(one.Type); ok {
			m := &Model{table, one.Name, one.Type + "/" + one.Name}
			s.all, s.byName[m.Name], s.byName[m.Key] = append(s.all, one), append(s.byName[m.Name], m), []*Model{m}
		}
	}
	slices.SortStableFunc(s.all, func(a, b activity.Cluster) int { return strings.Compare(a.Name, b.Name) })
	c.state.Store(s)
}

// List returns the models, sorted by name. The caller must not change the result.
func (c *Catalog) List() ([]activity.Cluster, error) {
	if s := c.state.Load(); s != nil {
		return s.all, nil
	}
	return nil, ErrUnknown
}

// Find returns the model with a name, or with a key.
func (c *Catalog) Find(name []byte) (*Model, error) {
	s := c.state.Load()
	if s == nil {
		return nil, ErrUnknown
	}
	switch found := s.byName[string(name)]; {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return nil, fmt.Errorf("%w %q: use the name %q or %q instead", outcome.AmbiguousModel, name, found[0].Key, found[1].Key)
	case len(name) == 0:
		return nil, fmt.Errorf("%w; jubatus model list shows them", outcome.UnnamedModel)
	case s.partial:
		return nil, ErrUnknown
	}
	return nil, fmt.Errorf("%w %.200q; jubatus model list shows their names", outcome.NoModel, name)
}

// Resolve returns the model that a name or a key means, even if Find finds none. Then the type is
// empty unless the key has it.
func (c *Catalog) Resolve(name string) activity.Cluster {
	if typ, rest, ok := strings.Cut(name, "/"); ok {
		return activity.Cluster{Type: typ, Name: rest}
	}
	if m, err := c.Find([]byte(name)); err == nil {
		return activity.Cluster{Type: m.Service.Type, Name: name}
	}
	return activity.Cluster{Name: name}
}
