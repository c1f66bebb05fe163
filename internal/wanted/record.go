// Package wanted keeps the servers running that "jubatus model" has asked for.
//
// One record in the coordination service has all wanted models, and how many servers of each
// belong on which machine. The first of the connected machines changes these numbers (place.go,
// planner.go). Every machine starts and stops its own servers to match them (steps.go, keeper.go).
package wanted

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/format"
)

const (
	// Path is the node of the record.
	Path = coord.Root + "/models"
	// machinesPath has an ephemeral node with a Machine for each connected one.
	machinesPath = coord.Root + "/machines"

	version = 1 // of the record's format

	// MaxServers is how many servers a machine can run.
	MaxServers = 16
)

// Record has all wanted models.
type Record struct {
	Version uint64 `json:"version"`
	// Authority is the name of the cluster that has the machines. After a backup was restored to a
	// new cluster, it is another one.
	Authority string           `json:"authority,omitempty"`
	Models    map[string]Model `json:"models"` // by name
}

// Model is a wanted model.
type Model struct {
	ID      string `json:"id"` // random, to tell it from others that had the name
	Type    string `json:"type"`
	Servers int    `json:"servers"`

	// Machines has the number of servers on each machine, by the name in its certificate.
	Machines map[string]int `json:"machines,omitempty"`

	// NextConfig is a configuration that is to be stored. No server runs until then.
	NextConfig string `json:"next_config,omitempty"`
	// Deleted is set until the servers have ended and their data are deleted.
	Deleted bool `json:"deleted,omitempty"`
}

// Paused reports whether no server of the model may run now.
func (m Model) Paused() bool { return m.Deleted || m.NextConfig != "" }

// Fixed reports whether the model's servers cannot hand their data to others.
func (m Model) Fixed() bool { return m.Type == "stat" }

// Has reports whether a cluster is a wanted model.
func (r Record) Has(typ, name string) bool {
	m, ok := r.Models[name]
	return ok && m.Type == typ
}

// Refuse returns an error if a cluster is a wanted model, which other tools must not start, stop or configure.
func Refuse(ctx context.Context, c coord.Coordinator, typ, name string) error {
	r, err := Read(ctx, c)
	if err == nil && r.Has(typ, name) {
		err = fmt.Errorf("%s was created with \"jubatus model\": use its commands scale, update and delete", name)
	}
	return err
}

// Read returns the record.
func Read(ctx context.Context, c coord.Coordinator) (Record, error) {
	node, err := c.Get(ctx, Path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return Record{}, fmt.Errorf("read the wanted models: %w", err)
	}
	return parse(node.Data)
}

func parse(text []byte) (Record, error) {
	r := Record{Version: version}
	var err error
	if len(text) > 0 {
		err = json.Unmarshal(text, &r)
	}
	if later := format.Check(Path, r.Version, version); later != nil {
		return Record{}, later
	}
	if err != nil {
		return Record{}, fmt.Errorf("%s is damaged: %w", Path, err)
	}
	if r.Models == nil {
		r.Models = map[string]Model{}
	}
	return r, nil
}

// Update changes the record, again after each conflict. change must recognize its own earlier result.
func Update(ctx context.Context, c coord.Coordinator, change func(*Record) error) error {
	for {
		node, missing := c.Get(ctx, Path)
		if missing != nil && !errors.Is(missing, coord.ErrNoNode) {
			return fmt.Errorf("read the wanted models: %w", missing)
		}
		r, err := parse(node.Data)
		if err == nil {
			err = change(&r)
		}
		if err != nil {
			return err
		}
		text, _ := json.MarshalIndent(r, "", "  ") // it has only strings and integers
		switch {
		case bytes.Equal(text, node.Data):
		case missing == nil:
			_, err = c.Replace(ctx, Path, text, node.Version)
		default:
			if err = coord.CreateDirs(ctx, c, coord.Root); err == nil {
				_, err = c.Create(ctx, Path, text, coord.Persistent)
			}
		}
		if !errors.Is(err, coord.ErrChanged) && !errors.Is(err, coord.ErrUncertain) && !errors.Is(err, coord.ErrExists) {
			return err
		}
	}
}

// Machine is a machine that runs wanted servers.
type Machine struct {
	Name   string    `json:"-"`
	Agent  string    `json:"agent"`  // host:port
	Joined time.Time `json:"joined"` // when it became a part of the cluster
	// Release is the version of its program. Release 1.3.0 does not record it.
	Release string `json:"release,omitempty"`
}

// Machines returns those that are connected, sorted by name.
func Machines(ctx context.Context, c coord.Coordinator) (all []Machine, err error) {
	nodes, err := c.List(ctx, machinesPath, nil)
	for _, n := range nodes {
		if m := (Machine{Name: n.Name}); json.Unmarshal(n.Data, &m) == nil {
			all = append(all, m)
		}
	}
	return all, err
}
