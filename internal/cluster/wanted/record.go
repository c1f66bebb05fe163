// Package wanted keeps the servers running that "jubatus model" has asked for.
//
// One record in the coordination service has all wanted models, and how many servers of each
// belong on which machine. The first of the connected machines changes these numbers (place.go,
// planner.go), and removes machines that are leaving (depart.go). Every machine starts and stops its own
// servers to match them (steps.go, reconciler.go), and loads the files that it has for models (source.go).
package wanted

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/format"
)

const (
	// Path is the node of the record.
	Path = coord.Root + "/models"
	// machinesPath has an ephemeral node with a Machine for each connected one.
	machinesPath = coord.Root + "/machines"

	// recordVersion is that of the record's format. Release 1.3.0 would drop sources, departures, versions and
	// challengers when it changes the record, so only one without them is written in its version, which is 1.
	recordVersion = 2
	// referencesVersion is that of a record that refers to configurations; see configs.go.
	referencesVersion = 3

	// DefaultMaxServers is how many servers a machine can run without --max_servers.
	DefaultMaxServers = 16
)

// Record has all wanted models.
type Record struct {
	Version uint64 `json:"version"`
	// Authority is the name of the cluster that has the machines. After a backup was restored to a
	// new cluster, it is another one.
	Authority string           `json:"authority,omitempty"`
	Models    map[string]Model `json:"models"` // by cluster; see names.go
	// Leaving has the machines that are being removed, by name.
	Leaving map[string]Departure `json:"leaving,omitempty"`
}

// Departure is the removal of a machine.
type Departure struct {
	Host string `json:"host"`
	Slot string `json:"slot,omitempty"` // in the ensemble; empty if it is not known
	Gone bool   `json:"gone,omitempty"` // the machine will never return, so nothing can be moved

	Drained  bool   `json:"drained,omitempty"`  // it has no server, and no disk of one in a roster
	Released bool   `json:"released,omitempty"` // it has no member either, and only its certificate is left
	Obstacle string `json:"obstacle,omitempty"` // why it still has a member
}

// Model is a wanted model.
type Model struct {
	ID      string `json:"id"` // random, to tell it from others that had the name
	Type    string `json:"type"`
	Servers int    `json:"servers"`
	// Restored is the file of the last restore. Servers from before that must start again.
	Restored string `json:"restored,omitempty"`

	// Machines has the number of servers on each machine, by the name in its certificate.
	Machines map[string]int `json:"machines,omitempty"`

	// NextConfig is a configuration that is to be stored. No server runs until then. Like those of Fallback and Source,
	// it can be a reference: use ConfigText and SameConfig.
	NextConfig string `json:"next_config,omitempty"`
	// Fallback is set from a change of the configuration until the servers have started with it.
	Fallback *Fallback `json:"fallback,omitempty"`
	// Rejected is why the last change of the configuration was undone.
	Rejected string `json:"rejected,omitempty"`
	// Source is set until a file has been loaded. With NextConfig, the model begins with that file.
	Source *Source `json:"source,omitempty"`
	// Loaded is the last source that was to replace the model. If it has an Error, it has changed nothing. Otherwise, its Epoch
	// is the one that it has begun.
	Loaded *Source `json:"loaded,omitempty"`
	// Deleted is set until the servers have ended and their data are deleted.
	Deleted bool `json:"deleted,omitempty"`

	// Challenger is set if the other cluster of its name answers the clients. A challenger Receives copies of their
	// updates from the time at which its servers were first active.
	Challenger bool `json:"challenger,omitempty"`
	Receives   bool `json:"receives,omitempty"`
	// Trial is zero unless the model is a challenger.
	Trial Trial `json:"trial,omitzero"`
	// Family is the ID of the first model that had the name, if promotions have led from that to this one. Parse sets it for the
	// records of release 1.4.0.
	Family string `json:"family,omitempty"`
	// Versions is zero for a challenger, and for a model that has never kept any.
	Versions Versions `json:"versions,omitzero"`
	// Lineage belongs to the Versions.
	Lineage versions.Lineage `json:"lineage,omitempty"`
}

// Trial records how a challenger relates to the current model.
type Trial struct {
	// Epochs are those of both models when the trial or the last promotion was, by Side. They are valid if Noted is set.
	Noted  bool      `json:"noted,omitempty"`
	Epochs [2]uint64 `json:"epochs,omitzero"`
	// Empty is set if the model had learned nothing when it became the challenger. The current one had EarlierRows then.
	Empty       bool `json:"empty,omitempty"`
	EarlierRows int  `json:"earlier_rows,omitempty"`
	// Answered is set if the challenger has been the current model. It was then kept as a Version, unless that is 0.
	Answered bool   `json:"answered,omitempty"`
	Version  uint64 `json:"version,omitempty"`
}

// Versions describes the history of a name. Each machine with a server of the model has all of it.
type Versions struct {
	ID string `json:"id"`
	versions.Policy
	Last uint64 `json:"last,omitempty"` // the highest number that a version has had
}

// Fallback is the configuration to which a model returns if its servers do not start.
type Fallback struct {
	Config string `json:"config"`
	Keeps  bool   `json:"keeps,omitempty"` // whether the model fits both configurations
}

// Source is a model file or a backup on one machine. The model's servers are on hold until it is loaded.
type Source struct {
	File    string `json:"file"` // a random name, which is also the manifest's Hold
	Machine string `json:"machine"`
	// Export is set until the file has been written from the servers, whose data cannot move otherwise.
	Export bool `json:"export,omitempty"`
	// Replace is set if the servers have a model, which answers until the load has Begun in an Epoch.
	Replace bool   `json:"replace,omitempty"`
	Begun   bool   `json:"begun,omitempty"`
	Epoch   uint64 `json:"epoch,omitempty"`
	// Version is the number of the one to which a rollback goes.
	Version uint64 `json:"version,omitempty"`
	// Import is set until the machine has tried to make a Version of the file, whose model has learned from Examples.
	Import   bool   `json:"import,omitempty"`
	Examples uint64 `json:"examples,omitempty"`
	// Rollback is set for a rollback to a file. It discards the replaced model, even if the file has not become a version.
	Rollback bool `json:"rollback,omitempty"`
	// Config is set if the servers must start again with it. That is also so if they are Broken, and cannot use the present model.
	// The source is Restarted then, and no longer replaces anything.
	Config    string `json:"config,omitempty"`
	Broken    bool   `json:"broken,omitempty"`
	Restarted bool   `json:"restarted,omitempty"`
	// Undo is the version that has the replaced model, and NoUndo why there is none.
	Undo   uint64 `json:"undo,omitempty"`
	NoUndo string `json:"no_undo,omitempty"`

	Error string `json:"error,omitempty"` // of the last attempt
}

// rollsBack reports whether the source is that of a rollback, or the first version of a new model.
func (s Source) rollsBack() bool { return s.Rollback || s.Version != 0 }

// Paused reports whether no server of the model may run now.
func (m Model) Paused() bool { return m.Deleted || m.NextConfig != "" }

// Fixed reports whether the model's servers cannot hand their data to others.
func (m Model) Fixed() bool { return m.Type == "stat" }

// Has reports whether a cluster is a wanted model.
func (r Record) Has(typ, name string) bool {
	m, ok := r.Models[name]
	return ok && m.Type == typ
}

// Staying returns the machines that are not leaving.
func (r Record) Staying(all []Machine) []Machine {
	return slices.DeleteFunc(slices.Clone(all), func(m Machine) bool { _, leaves := r.Leaving[m.Name]; return leaves })
}

// Room returns the number of further servers that the machines can run. It is negative if they have too many.
func (r Record) Room(all []Machine) int {
	room := 0
	for _, m := range r.Staying(all) {
		room += m.Capacity()
	}
	for _, m := range r.Models {
		room -= m.Servers
	}
	return room
}

// Restore prepares the record of a backup. The models of which it gets the stored configuration, by cluster, begin
// again with a source. It returns these.
func (r Record) Restore(configs map[string]string, source Source) map[string]Model {
	clear(r.Leaving)
	restored := map[string]Model{}
	for name, config := range configs {
		if m := r.Models[name]; !m.Deleted {
			m = Model{
				ID: m.ID, Type: m.Type, Servers: m.Servers, Machines: m.Machines,
				Restored: source.File, NextConfig: cmp.Or(config, m.NextConfig), Source: &source,
				Challenger: m.Challenger, Family: m.Family, Versions: m.Versions, Lineage: m.Lineage,
				Trial: m.Trial,
			}
			m.Trial.Noted = false
			r.Models[name], restored[name] = m, m
		}
	}
	return restored
}

// KeepHistories gives the models of a backup's record the histories that the models with their names have in the present one.
func (r Record) KeepHistories(present Record) {
	for cluster, m := range r.Models {
		key, _ := present.Find(r.Name(m.Type, cluster))
		if now := present.Models[key]; now.Type == m.Type && now.Versions.ID != "" && !now.Deleted {
			m.Versions, m.Lineage = now.Versions, now.Lineage
			r.Models[cluster] = m
		}
	}
}

// CheckSource returns an error if a source, which may be nil, is on a machine that is leaving.
func (r Record) CheckSource(s *Source) error {
	if s == nil {
		return nil
	}
	if _, leaves := r.Leaving[s.Machine]; leaves {
		return fmt.Errorf("the machine %s, which has received the file, is being removed: repeat the command", s.Machine)
	}
	return nil
}

// Refuse returns an error if a cluster is a wanted model, which other tools must not start, stop or configure.
func Refuse(ctx context.Context, c coord.Coordinator, typ, name string) error {
	r, err := Read(ctx, c)
	if err == nil && (r.Has(typ, name) || r.Has(typ, r.Cluster(typ, name))) {
		err = fmt.Errorf("%s was created with \"jubatus model\": use its commands scale, update and delete", name)
	}
	return err
}

// Read returns the record.
func Read(ctx context.Context, c coord.Coordinator) (Record, error) {
	node, err := readNode(ctx, c)
	if err != nil {
		return Record{}, err
	}
	return Parse(node.Data)
}

// readNode returns the record's node, which is empty if it does not exist.
func readNode(ctx context.Context, c coord.Coordinator) (coord.Node, error) {
	node, err := c.Get(ctx, Path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return node, fmt.Errorf("read the wanted models: %w", err)
	}
	return node, nil
}

// Parse reads what Text has written. An empty text has no models.
func Parse(text []byte) (Record, error) {
	if last := lastParsed.Load(); last != nil && last.text == string(text) {
		return last.record.clone(), nil
	}

	r, err := decodeRecord(text)
	if err == nil {
		lastParsed.Store(&parseResult{string(text), r.clone()})
	}
	return r, err
}

// parseResult is a result of Parse, which never changes.
type parseResult struct {
	text   string
	record Record
}

// lastParsed saves most of the time of Parse: all parts of an agent read the record after each change, and a backup
// reads it several times for each model.
var lastParsed atomic.Pointer[parseResult]

func decodeRecord(text []byte) (Record, error) {
	var r Record
	var err error
	if len(text) > 0 {
		err = json.Unmarshal(text, &r)
	}
	if later := format.Check(Path, r.Version, referencesVersion); later != nil {
		return Record{}, later
	}
	if err != nil {
		return Record{}, fmt.Errorf("%s is damaged: %w", Path, err)
	}
	if r.Models == nil {
		r.Models = map[string]Model{}
	}
	if r.Leaving == nil {
		r.Leaving = map[string]Departure{}
	}
	r.fillInFamilies()
	return r, nil
}

// clone returns a record that shares nothing with this one but lineages, which never change.
func (r Record) clone() Record {
	r.Models = maps.Clone(r.Models)
	r.Leaving = maps.Clone(r.Leaving)
	for name, m := range r.Models {
		m.Machines = maps.Clone(m.Machines)
		m.Fallback = copyOf(m.Fallback)
		m.Source = copyOf(m.Source)
		m.Loaded = copyOf(m.Loaded)
		r.Models[name] = m
	}
	return r
}

func copyOf[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// Text returns the record as JSON, in the earliest version that can express it. Unlike Encode, it obeys no limit.
func (r Record) Text() []byte {
	r.Version = 1
	later := func(m Model) bool { return m.Source != nil || m.Versions.ID != "" }
	if len(r.Leaving) > 0 || len(r.Pairs()) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(r.Models)), later) {
		r.Version = recordVersion
	}
	if len(r.configReferences()) > 0 {
		r.Version = referencesVersion
	}
	text, _ := json.MarshalIndent(r, "", "  ") // it has only strings, integers and flags
	return text
}

// Update changes the record, again after each conflict. change must recognize its own earlier result.
func Update(ctx context.Context, c coord.Coordinator, change func(*Record) error) error {
	for {
		node, missing := c.Get(ctx, Path)
		if missing != nil && !errors.Is(missing, coord.ErrNoNode) {
			return fmt.Errorf("read the wanted models: %w", missing)
		}
		r, err := Parse(node.Data)
		if err == nil {
			err = change(&r)
		}
		if err != nil {
			return err
		}

		text, configs, err := r.Encode(node.Version)
		if err != nil || bytes.Equal(text, node.Data) {
			return err
		}
		if err := createConfigs(ctx, c, configs, node.Data); err != nil {
			return err
		}

		if missing == nil {
			_, err = c.Replace(ctx, Path, text, node.Version)
		} else if err = coord.CreateDirs(ctx, c, coord.Root); err == nil {
			_, err = c.Create(ctx, Path, text, coord.Persistent)
		}
		if !manifest.Conflict(err) {
			return err
		}
	}
}

// Change is Update for a command. Its error says if the change may have been stored all the same.
func Change(ctx context.Context, c coord.Coordinator, change func(*Record) error) error {
	sent := false
	err := Update(ctx, c, func(r *Record) error {
		err := change(r)
		sent = err == nil
		return err
	})
	if err != nil && sent && !errors.Is(err, errTooLarge) {
		return fmt.Errorf("the change may have been recorded; see jubatus model list: %w", err)
	}
	return err
}

// Machine is a machine that runs wanted servers.
type Machine struct {
	Name   string    `json:"-"`
	Agent  string    `json:"agent"`  // host:port
	Joined time.Time `json:"joined"` // when it became a part of the cluster
	// Release is the version of its program. Release 1.3.0 does not record it.
	Release string `json:"release,omitempty"`
	Slot    string `json:"slot,omitempty"` // that it offers to the ensemble

	MaxServers int `json:"max_servers,omitempty"` // 0 for the default

	Degraded bool `json:"-"` // whether it is Stalled, or one of its servers has withdrawn; see MachinesByHealth
	Stalled  bool `json:"-"` // whether its agent waits for a disk that hangs, and so starts and stops no servers
}

// Capacity returns how many servers the machine can run.
func (m Machine) Capacity() int { return cmp.Or(m.MaxServers, DefaultMaxServers) }

// DescribeCapacity tells users what limits the number of servers on some machines.
func DescribeCapacity(machines []Machine) string {
	most := 0
	for _, m := range machines {
		most = max(most, m.Capacity())
	}
	return fmt.Sprintf("a machine runs at most %d. Add a machine, or raise jubatus up --max_servers", cmp.Or(most, DefaultMaxServers))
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

// CheckReleases returns an error if a machine would refuse a record of the present version.
func CheckReleases(machines []Machine) error {
	for _, m := range machines {
		if m.Release == "" {
			return fmt.Errorf("the machine %s runs release 1.3.0, which cannot do this: upgrade all machines first. jubatus machine list shows them", m.Name)
		}
	}
	return nil
}
