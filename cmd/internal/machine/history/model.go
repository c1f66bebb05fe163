package history

import (
	"context"
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// Model is the current model of a name, with the machines that are connected.
type Model struct {
	wanted.Model
	Name, Cluster string

	connected []wanted.Machine
	staying   []wanted.Machine
}

// modelsWithVersions returns the models that have a history, by the history's id.
func modelsWithVersions(r wanted.Record, machines []wanted.Machine) map[string]Model {
	all, staying := map[string]Model{}, r.Staying(machines)
	for cluster, m := range r.Models {
		if m.Versions.ID != "" && !m.Deleted {
			all[m.Versions.ID] = Model{m, wanted.Base(cluster), cluster, machines, staying}
		}
	}
	return all
}

// errNone is the error for a model without a history.
var errNone = errors.New("the model has been deleted, or has no versions")

// read returns the model that satisfies the predicate is, bypassing the cache.
func read(ctx context.Context, c coord.Coordinator, is func(Model) bool) (Model, error) {
	r, err := wanted.Read(ctx, c)
	if err != nil {
		return Model{}, err
	}
	machines, err := wanted.MachinesByHealth(ctx, c)
	if err != nil {
		return Model{}, err
	}
	for _, m := range modelsWithVersions(r, machines) {
		if is(m) {
			return m, nil
		}
	}
	return Model{}, errNone
}

func withID(id string) func(Model) bool { return func(m Model) bool { return m.Versions.ID == id } }

func (m Model) store(c coord.Coordinator) manifest.Store {
	return manifest.Store{Coordinator: c, Type: m.Type, Name: m.Cluster}
}

// holders returns the connected machines that are to have the model's versions.
func (m Model) holders() []wanted.Machine {
	return slices.DeleteFunc(slices.Clone(m.connected), func(x wanted.Machine) bool { return m.Machines[x.Name] == 0 })
}

// owner returns the machine that adds versions.
func (m Model) owner() (wanted.Machine, bool) {
	all := m.holders()
	return append(all, wanted.Machine{})[0], len(all) > 0
}

// changing reports whether the model's servers are being replaced, loaded or moved. A backup would wait for that.
func (m Model) changing() bool {
	placed := 0
	for _, machine := range m.holders() {
		if !machine.Degraded { // a degraded machine keeps its surplus servers until the fault has ended
			placed += m.Machines[machine.Name]
		}
	}
	return m.Paused() || m.Source != nil || placed > m.Servers
}
