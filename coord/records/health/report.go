// Package health defines the reports in which servers publish their faults, and the rule by which a faulty server withdraws from
// its model.
//
// A healthy cluster has no reports. While one server of a model reports a fault, all others report, too.
package health

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
)

// Path is the directory of the reports. Each is an ephemeral node, whose name is the identity of its server.
const Path = coord.Root + "/health"

// CheckMethod makes a server probe its peers and its disk, which takes up to three seconds. It has no arguments,
// and returns the server's Report as a JSON text. Servers that follow no manifest lack it.
const CheckMethod = "check_health"

// Report is what a server has found in its latest round of probes.
type Report struct {
	Server  coord.Identity `json:"-"`
	Type    string         `json:"type"`
	Name    string         `json:"name"`    // the name of the server's cluster
	ID      string         `json:"id"`      // the server's id in the manifest
	Machine string         `json:"machine"` // equal for servers that fail together; see manifest.Server

	// Unreachable has the errors of the probes that have failed, by the address of the peer.
	Unreachable map[string]string `json:"unreachable,omitempty"`
	Disk        Disk              `json:"disk,omitempty"`

	// Withdrawn is the cause for which the server has given up its registration, or empty.
	Withdrawn string `json:"withdrawn,omitempty"`

	// Standby is set if the server could become active without data from any other server.
	Standby bool `json:"standby,omitempty"`

	// Acknowledged has the updates that a withdrawn server has acknowledged. It is nil if they are unknown, or if the server also
	// has data that MIX does not share.
	Acknowledged *Updates `json:"acknowledged,omitempty"`
	// Mixed has the withdrawn servers' updates that this server's model contains. It is nil if they are unknown.
	Mixed *Updates `json:"mixed,omitempty"`
}

// Updates is a set of updates to a model in one epoch.
type Updates struct {
	Epoch   uint64                `json:"epoch"`
	Changes changes.VersionVector `json:"changes,omitempty"`
}

// Disk is the condition of a server's disk. It is empty if writes are prompt.
type Disk string

// The conditions of a disk.
const (
	Slow Disk = "slow" // a write has been pending for a second
	Hung Disk = "hung" // a write has been pending for several seconds
)

// Causes describes the faults that the server has found, such as "A:9199 cannot reach B:9199 (connection refused)".
func (r Report) Causes() (causes []string) {
	if r.Disk == Hung {
		causes = append(causes, r.diskHangs())
	}
	for _, peer := range slices.Sorted(maps.Keys(r.Unreachable)) {
		causes = append(causes, r.cannotReach(peer))
	}
	return causes
}

func (r Report) diskHangs() string { return "writes to the disk of " + r.Server.Addr() + " hang" }

func (r Report) cannotReach(peer string) string {
	return fmt.Sprintf("%s cannot reach %s (%s)", r.Server.Addr(), peer, r.Unreachable[peer])
}

// Text returns the report as it is stored and sent.
func (r Report) Text() []byte {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err) // cannot happen: the value has only strings
	}
	return text
}

// Parse is the inverse of Text.
func Parse(server coord.Identity, text []byte) (Report, error) {
	r := Report{Server: server}
	err := json.Unmarshal(text, &r)
	return r, err
}

// Reports are the reports of several servers.
type Reports []Report

// Read returns the reports of all models, sorted by server.
func Read(ctx context.Context, c coord.Coordinator) (Reports, error) {
	nodes, err := c.List(ctx, Path, nil)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", Path, err)
	}

	var all Reports
	for _, node := range nodes {
		server, err := coord.ParseIdentity(node.Name)
		if err != nil {
			continue
		}
		if r, err := Parse(server, node.Data); err == nil {
			all = append(all, r)
		}
	}
	return all, nil
}

// Of returns the reports of one cluster.
func (all Reports) Of(typ, name string) Reports {
	return slices.DeleteFunc(slices.Clone(all), func(r Report) bool { return r.Type != typ || r.Name != name })
}

// OfAgents returns the reports of agents. An agent reports only while its disk hangs, and leaves Type and Name empty.
func (all Reports) OfAgents() Reports { return all.Of("", "") }

// Withdrawn returns the reports of the servers that have withdrawn.
func (all Reports) Withdrawn() Reports {
	return slices.DeleteFunc(slices.Clone(all), func(r Report) bool { return r.Withdrawn == "" })
}

// Has reports whether a server has a report.
func (all Reports) Has(server coord.Identity) bool {
	return slices.ContainsFunc(all, func(r Report) bool { return r.Server == server })
}

// Shared reports whether a withdrawn server is known to hold no unique data: another server has all of its updates, or has a
// model of a later epoch.
func (all Reports) Shared(withdrawn Report) bool {
	own := withdrawn.Acknowledged
	return own != nil && slices.ContainsFunc(all, func(other Report) bool {
		if other.Mixed == nil || other.Withdrawn != "" || other.Disk == Hung {
			return false
		}
		has := changes.ModelVersion{Epoch: other.Mixed.Epoch, Changes: other.Mixed.Changes}
		return has.Covers(changes.LowWaterMark{Epoch: own.Epoch, Changes: own.Changes})
	})
}
