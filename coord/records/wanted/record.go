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
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/format"
	releases "github.com/jubatus/jubatus-go/internal/version"
)

const (
	// Path is the coordination node that stores the Record.
	Path = coord.Root + "/models"
	// machinesPath has one ephemeral child for each connected machine, which contains its Machine as JSON.
	machinesPath = coord.Root + "/machines"

	// recordFormatVersion is the version of the Record's format. Release 1.3.0 reads only version 1, and would drop
	// newer fields when it writes the Record: files to load, departing machines, version histories and challengers. So
	// only a Record without any of these is written as version 1.
	recordFormatVersion = 2
	// configRefsFormatVersion is the format version of a Record in which some configurations are replaced by the paths
	// of the nodes that store them.
	configRefsFormatVersion = 3

	// DefaultMaxServers is how many servers a machine can run without --max_servers.
	DefaultMaxServers = 16
)

// Record is the desired state of the cluster: all models that "jubatus model" manages, and the machines that are being
// removed.
type Record struct {
	Version uint64 `json:"version"`
	// Authority names the certificate authority of the cluster to which the machines in Models belong. It differs from
	// the present one after a backup was restored to a new cluster.
	Authority string `json:"authority,omitempty"`

	// Models is keyed by cluster name, which is NAME or NAME@2; see names.go.
	Models map[string]Model `json:"models"`
	// Leaving has the machines that are being removed, by name.
	Leaving map[string]Departure `json:"leaving,omitempty"`
}

// Departure is the progress of a machine's removal from the cluster.
type Departure struct {
	Host string `json:"host"`

	// Slot is the host:port at which the machine can run an etcd member. It is empty if that is not known.
	Slot string `json:"slot,omitempty"`

	// Gone is set if the machine will never return, so that nothing can be moved from it.
	Gone bool `json:"gone,omitempty"`

	// Drained is set once the machine runs no server, and has no state directory of a server that is still a member of
	// a model.
	Drained bool `json:"drained,omitempty"`

	// Released is set once the machine's etcd member has been removed too, so that only its certificate is left to
	// revoke.
	Released bool `json:"released,omitempty"`

	// Obstacle says why the machine's etcd member cannot be moved to another machine yet.
	Obstacle string `json:"obstacle,omitempty"`
}

// Model is the desired state of one model, and the progress of any change to it.
type Model struct {
	// ID is random, and distinguishes the model from others that had the same name.
	ID   string `json:"id"`
	Type string `json:"type"`

	// Servers is the number of servers that the model should have.
	Servers int `json:"servers"`
	// Automatic is set if the user has asked for no particular number. The planner then raises Servers as machines join.
	// Release 1.10.0 drops this field when it writes the Record, which leaves the model with its present number.
	Automatic bool `json:"automatic,omitempty"`
	// Restored is the name of the backup file (Source.File) from which the model was last restored. Servers that
	// started before that restore must restart.
	Restored string `json:"restored,omitempty"`

	// Doubled is set while the manifest of a stat model gives each key two owners, so that its data can move.
	Doubled bool `json:"doubled,omitempty"`

	// Machines is the placement: the number of servers on each machine, by the name in the machine's certificate.
	Machines map[string]int `json:"machines,omitempty"`

	// NextConfig is a configuration that the planner has yet to store for the model's cluster. No server runs until it
	// has. Like Fallback.Config and Source.Config, it can be the path of a node instead of the text: use ConfigText and
	// SameConfig.
	NextConfig string `json:"next_config,omitempty"`
	// Fallback is the previous configuration, to which the model reverts if its servers do not start with a new one. It
	// is nil once they have started.
	Fallback *Fallback `json:"fallback,omitempty"`
	// Rejected is why the last change of the configuration was undone.
	Rejected string `json:"rejected,omitempty"`
	// Source is set while a file waits to be loaded. If NextConfig is set too, the model starts over from that file.
	Source *Source `json:"source,omitempty"`
	// Loaded is the result of the last attempt to replace the model from a file. If its Error is set, the model is
	// unchanged. Otherwise, its Epoch is the number of the epoch that began with the load.
	Loaded *Source `json:"loaded,omitempty"`
	// Deleted is set from the user's command until all servers have exited and their data are erased.
	Deleted bool `json:"deleted,omitempty"`

	// Challenger is set if this model is a challenger: the other of the clusters NAME and NAME@2 answers the clients.
	Challenger bool `json:"challenger,omitempty"`

	// Receives is set once a challenger gets copies of the clients' updates, which is when its servers are first
	// active.
	Receives bool `json:"receives,omitempty"`
	// Trial has the starting point of a challenger's comparison with the current model. It is zero for other models.
	Trial Trial `json:"trial,omitzero"`
	// Family is the ID of the first model that had this name. It stays the same when challengers are promoted, and is
	// empty in that first model. Parse fills it in for records of release 1.4.0.
	Family string `json:"family,omitempty"`
	// Versions has the id and the retention policy of the model's archived versions. It is zero for a challenger, and
	// for a model that has never archived a version.
	Versions Versions `json:"versions,omitzero"`
	// Lineage lists the loads, rollbacks and other replacements of the model within the history that Versions
	// describes.
	Lineage versions.Lineage `json:"lineage,omitempty"`
}

// Trial records the state of a challenger and of the current model when their comparison began.
type Trial struct {
	// Noted is set once Epochs has been recorded, which distinguishes real zeros from missing values.
	Noted bool `json:"noted,omitempty"`

	// Epochs has the epoch numbers that the two clusters had when the comparison began, or at the last promotion. It is
	// indexed by Side. An epoch is the time between two replacements of a cluster's model.
	Epochs [2]uint64 `json:"epochs,omitzero"`
	// Empty is set if the model had learned nothing when it became the challenger. EarlierRows is how many rows the
	// current model had learned by then.
	Empty       bool `json:"empty,omitempty"`
	EarlierRows int  `json:"earlier_rows,omitempty"`
	// Answered is set if the challenger has answered clients before, as the current model. Version is the number of the
	// version that was archived when that model was demoted to challenger, or 0.
	Answered bool   `json:"answered,omitempty"`
	Version  uint64 `json:"version,omitempty"`
}

// Versions identifies a model's history of archived versions, and has the policy for keeping them. The history belongs
// to the name, so it passes to a challenger that is promoted. Each machine with a server of the model has a full copy.
type Versions struct {
	ID string `json:"id"`
	versions.Policy

	// Last is the highest number that any version has had, so that no number is used twice.
	Last uint64 `json:"last,omitempty"`
}

// Fallback is the configuration to which a model returns if its servers do not start.
type Fallback struct {
	Config string `json:"config"`

	// Keeps is set if the data that the model has learned are valid under both the new configuration and Config, so
	// that reverting loses nothing.
	Keeps bool `json:"keeps,omitempty"`
}

// Source is a model file or a backup on one machine. It is to be loaded into the model's servers, which are on hold
// during the load: they suspend client calls.
type Source struct {
	// File is the file's random name in Files. It is also the value of the manifest's Hold during the load.
	File string `json:"file"`

	// Machine names the machine that has the file, and therefore drives the load.
	Machine string `json:"machine"`
	// Export is set while the servers have yet to save their model to the file. Exporting and loading again is the only
	// way to move the data of a model for which Model.Fixed is true.
	Export bool `json:"export,omitempty"`
	// Replace is set if the servers already have a model, which keeps answering clients until the load begins.
	Replace bool `json:"replace,omitempty"`

	// Begun is set once the manifest tells the servers to suspend client calls for the load. Epoch is the model's epoch
	// number at that time. Each replacement of the model begins a new epoch; see manifest.Epoch.
	Begun bool   `json:"begun,omitempty"`
	Epoch uint64 `json:"epoch,omitempty"`
	// Version is the number of the archived version that the file contains: the one that a rollback restores, or the
	// one as which the file was archived because of Import.
	Version uint64 `json:"version,omitempty"`
	// Import is set if the file is to be archived as a version before it is loaded, and is cleared once the machine has
	// tried that. Examples is how many examples the model in the file has learned.
	Import   bool   `json:"import,omitempty"`
	Examples uint64 `json:"examples,omitempty"`
	// Rollback is set if the file is loaded to roll the model back. The replaced model is then discarded, even if the
	// file was not archived as a version.
	Rollback bool `json:"rollback,omitempty"`
	// Config is the configuration with which the servers must restart before the load. It is empty if they can keep
	// their present one.
	Config string `json:"config,omitempty"`

	// Broken is set if the servers must restart because they cannot use their present model.
	Broken bool `json:"broken,omitempty"`

	// Restarted is set once the servers have been told to restart without their data, as Config or Broken requires. The
	// load then has no model to replace.
	Restarted bool `json:"restarted,omitempty"`
	// Undo is the number of the archived version that contains the model which the load has replaced. If there is no
	// such version, NoUndo says why.
	Undo   uint64 `json:"undo,omitempty"`
	NoUndo string `json:"no_undo,omitempty"`

	// Error is why the last attempt failed.
	Error string `json:"error,omitempty"`
}

// isRollback reports whether the file is loaded for a rollback, or as the first archived version of a new model.
func (s Source) isRollback() bool { return s.Rollback || s.Version != 0 }

// Paused reports whether no server of the model may run now.
func (m Model) Paused() bool { return m.Deleted || m.NextConfig != "" }

// Fixed reports whether the model's servers cannot hand their data to others.
func (m Model) Fixed() bool { return m.Type == "stat" && !m.Doubled }

// Has reports whether r has a model of type typ for the cluster name.
func (r Record) Has(typ, name string) bool {
	m, ok := r.Models[name]
	return ok && m.Type == typ
}

// Staying returns the machines in all that are not being removed.
func (r Record) Staying(all []Machine) []Machine {
	return slices.DeleteFunc(slices.Clone(all), func(m Machine) bool { _, leaves := r.Leaving[m.Name]; return leaves })
}

// Room returns how many more servers the machines in all can run. It is negative if the models already want too many.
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

// Restore modifies r, the record in a backup, so that storing it restores the models. configs maps cluster names to
// configurations. Each model with an entry there starts over with that configuration, and loads its data from source.
// Restore returns these models.
func (r Record) Restore(configs map[string]string, source Source) map[string]Model {
	clear(r.Leaving)
	restored := map[string]Model{}
	for name, config := range configs {
		if m := r.Models[name]; !m.Deleted {
			m = Model{
				ID: m.ID, Type: m.Type, Servers: m.Servers, Automatic: m.Automatic, Machines: m.Machines,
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

// KeepHistories prepares r, the record in a backup, for a restore: each of its models gets the version history of the
// model with the same name in present, the cluster's current record. So a restore does not discard the versions that
// were archived since.
func (r Record) KeepHistories(present Record) {
	for cluster, m := range r.Models {
		key, _ := present.Find(r.Name(m.Type, cluster))
		if now := present.Models[key]; now.Type == m.Type && now.Versions.ID != "" && !now.Deleted {
			m.Versions, m.Lineage = now.Versions, now.Lineage
			r.Models[cluster] = m
		}
	}
}

// CheckSource returns an error if s, which may be nil, is on a machine that is being removed.
func (r Record) CheckSource(s *Source) error {
	if s == nil {
		return nil
	}
	if _, leaves := r.Leaving[s.Machine]; leaves {
		return fmt.Errorf("the machine %s, which has received the file, is being removed: repeat the command", s.Machine)
	}
	return nil
}

// Refuse returns an error if "jubatus model" manages the model typ/name. Other tools must not start, stop or configure
// such a model.
func Refuse(ctx context.Context, c coord.Coordinator, typ, name string) error {
	r, err := Read(ctx, c)
	if err == nil && (r.Has(typ, name) || r.Has(typ, r.Cluster(typ, name))) {
		err = fmt.Errorf("%s was created with \"jubatus model\": use its commands scale, update and delete", name)
	}
	return err
}

// Read reads the record from the coordination service. It is empty if none is stored.
func Read(ctx context.Context, c coord.Coordinator) (Record, error) {
	node, err := readRecordNode(ctx, c)
	if err != nil {
		return Record{}, err
	}
	return Parse(node.Data)
}

// readRecordNode returns the coordination node that stores the Record, or an empty node if it does not exist.
func readRecordNode(ctx context.Context, c coord.Coordinator) (coord.Node, error) {
	node, err := c.Get(ctx, Path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return node, fmt.Errorf("read the wanted models: %w", err)
	}
	return node, nil
}

// Parse decodes a record that Text or Encode has written. An empty text is a record without models.
func Parse(text []byte) (Record, error) {
	if last := lastParsed.Load(); last != nil && last.text == string(text) {
		return last.record.clone(), nil
	}

	r, err := decodeRecord(text)
	if err == nil {
		lastParsed.Store(&cachedParsedRecord{string(text), r.clone()})
	}
	return r, err
}

// cachedParsedRecord is an immutable pair of a text and the record that it encodes.
type cachedParsedRecord struct {
	text   string
	record Record
}

// lastParsed caches the last result of Parse. The same text is parsed often: all parts of an agent read the record
// after each change, and a backup reads it several times for each model.
var lastParsed atomic.Pointer[cachedParsedRecord]

func decodeRecord(text []byte) (Record, error) {
	var r Record
	var err error
	if len(text) > 0 {
		err = json.Unmarshal(text, &r)
	}
	if later := format.Check(Path, r.Version, configRefsFormatVersion); later != nil {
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
	r.setMissingFamilyIDs()
	return r, nil
}

// clone returns a deep copy of r. Only the lineages are shared, because they are never modified.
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

// Text returns the record as JSON, in the earliest format version that can express it. Unlike Encode, it has no size
// limit.
func (r Record) Text() []byte {
	r.Version = 1
	later := func(m Model) bool { return m.Source != nil || m.Versions.ID != "" }
	if len(r.Leaving) > 0 || len(r.Pairs()) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(r.Models)), later) {
		r.Version = recordFormatVersion
	}
	if len(r.configReferences()) > 0 {
		r.Version = configRefsFormatVersion
	}
	text, _ := json.MarshalIndent(r, "", "  ") // strings, numbers and times always encode
	return text
}

// Update applies change to the stored record with compare-and-swap, and retries after each conflict. A write can
// succeed although its reply is lost, so change may be called on a record that it has already modified, and must not
// apply its change twice.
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

		// Create the configuration nodes first, so that no reader sees a record that refers to a missing node.
		if err := storeExternalizedConfigs(ctx, c, configs); err != nil {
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

// Change is like Update, for a user's command. If the change may have been stored despite a failure, the error says so.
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

// Machine is the registration of one process of "jubatus up", which runs servers for the models in the Record.
type Machine struct {
	Name string `json:"-"`

	// Agent is the host:port of the machine's agent.
	Agent string `json:"agent"`

	// Joined is when the machine joined the cluster.
	Joined time.Time `json:"joined"`
	// Release is the version of Jubatus that the machine runs.
	Release string `json:"release,omitempty"`

	// Slot is the host:port at which the machine offers to run an etcd member.
	Slot string `json:"slot,omitempty"`

	// MaxServers limits the number of servers on the machine. Zero means DefaultMaxServers.
	MaxServers int `json:"max_servers,omitempty"`

	// Degraded is set if Stalled is set, or if one of the machine's servers has unregistered itself because of a fault.
	// Only MachinesByHealth sets it.
	Degraded bool `json:"-"`

	// Stalled is set if the machine's agent is blocked by a hung disk, and so cannot start or stop servers.
	Stalled bool `json:"-"`
}

// Capacity returns how many servers the machine can run.
func (m Machine) Capacity() int { return cmp.Or(m.MaxServers, DefaultMaxServers) }

// DescribeCapacity returns advice for a user who has asked for more servers than machines can run.
func DescribeCapacity(machines []Machine) string {
	most := 0
	for _, m := range machines {
		most = max(most, m.Capacity())
	}
	return fmt.Sprintf("a machine runs at most %d. Add a machine, or raise jubatus up --max_servers", cmp.Or(most, DefaultMaxServers))
}

// Machines returns the connected machines, sorted by name.
func Machines(ctx context.Context, c coord.Coordinator) (all []Machine, err error) {
	nodes, err := c.List(ctx, machinesPath, nil)
	for _, n := range nodes {
		if m := (Machine{Name: n.Name}); json.Unmarshal(n.Data, &m) == nil {
			all = append(all, m)
		}
	}
	return all, err
}

// CheckReleases returns an error if any of machines runs a release that cannot be in one cluster with this one. It
// ignores the machine with the name except.
func CheckReleases(machines []Machine, except string) error {
	for _, m := range machines {
		err := releases.CheckPeer("the machine "+m.Name, m.Release)
		if err != nil && m.Name != except {
			return err
		}
	}
	return nil
}
