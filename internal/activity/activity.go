// Package activity has the types in which processes of a cluster report what they
// have done recently, and keeps the latest lines of a log.
package activity

import "time"

// Cluster identifies a cluster. The name is empty for a standalone server.
type Cluster struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

// The kinds of processes.
const (
	Server = "server"
	Proxy  = "proxy"
	Agent  = "agent"
)

// Gateway is the type of a proxy that serves all types.
const Gateway = "gateway"

// Process is a registered process. Agents have no type, and only servers have the
// name of a cluster.
type Process struct {
	Addr string // host:port
	Kind string
	Cluster
	Active bool // a server whose model is current; true for other kinds
}

// Report is what a process has done recently. Times are Unix times in seconds,
// durations are in seconds.
type Report struct {
	Until   float64 `json:"until"` // the report is complete up to this time by the clock of the process
	Started float64 `json:"started"`
	Metrics
	Samples []Sample `json:"samples"`
	Rounds  []Round  `json:"rounds"`
	Log     []Line   `json:"log"`
	Lost    []Loss   `json:"lost"`
	Vitals  Vitals   `json:"vitals,omitzero"`
}

// Loss is a server of the cluster whose session ended while it was active.
type Loss struct {
	Addr string  `json:"addr"`
	At   float64 `json:"at"`
}

// Metrics describe the state of a process. The call and CPU metrics cover the last ten seconds.
type Metrics struct {
	Active   bool    `json:"active"` // whether the process accepts calls
	Calls    float64 `json:"calls"`  // calls per second
	P50      float64 `json:"p50"`    // median latency
	P99      float64 `json:"p99"`
	CPU      float64 `json:"cpu"`    // share of one core
	Memory   int64   `json:"memory"` // memory use in bytes
	Version  uint64  `json:"version"`
	Mixed    float64 `json:"mixed"`    // time of the last MIX; 0: never
	Unshared uint64  `json:"unshared"` // examples learned since the last MIX
	Delay    float64 `json:"delay"`    // seconds since the oldest update that is not shared; 0: none
	Children []Child `json:"children"` // the servers that an agent runs

	// LearnsIn is the name of the server's cluster if the model has a learning server, which is chosen by this name.
	LearnsIn string `json:"learns_in,omitempty"`
	// Epoch changes when a server's model is cleared or replaced. It is nil if it is not known.
	Epoch *uint64 `json:"epoch,omitempty"`
	// Slot is the address at which an agent's machine can run a member of the coordination service, if that is known.
	Slot string `json:"slot,omitempty"`
}

// Child is a server that an agent runs.
type Child struct {
	Server string `json:"server"` // type/name
	Addr   string `json:"addr"`
	State  string `json:"state"`
	Reason string `json:"reason"` // why the server crashed
}

// Sample is the time, the unshared examples at that time, and the number of calls
// in the second before it.
type Sample [3]float64

// Round is a MIX whose result a server has received.
type Round struct {
	ID       uint32  `json:"id"` // the same on all servers; 0 if there is no common result
	At       float64 `json:"at"`
	Took     float64 `json:"took"`
	Bytes    int     `json:"bytes"`
	Version  uint64  `json:"version"`
	Examples uint64  `json:"examples"` // number of examples that the server contributed
}

// Line is a line of a log.
type Line struct {
	At      float64 `json:"at"`
	Level   string  `json:"level"`
	Text    string  `json:"text"`
	Routine bool    `json:"routine"` // whether every MIX logs this line
}

// Ensemble is the state of the coordination service.
type Ensemble struct {
	Kind    string           `json:"kind"`   // etcd or zookeeper
	Needed  int              `json:"needed"` // how many members must run; 0: unknown
	Members []EnsembleMember `json:"members"`

	// Problem is the worst of those that "jubatus cluster check" reports for the members, or empty.
	Problem string `json:"problem,omitempty"`
}

// EnsembleMember is a server of the coordination service.
type EnsembleMember struct {
	Addr  string `json:"addr"`
	State string `json:"state"` // leads, follows, joins, away; empty: unknown
}

// Seconds returns t as a Unix time in fractional seconds.
func Seconds(t time.Time) float64 { return float64(t.UnixMicro()) / 1e6 }
