package overview

import "github.com/jubatus/jubatus-go/internal/activity"

// View is a cluster as GET /cluster returns it. Times are Unix times in seconds,
// durations are in seconds.
type View struct {
	Now float64 `json:"now"`
	// Self is the address of the process that has answered.
	Self string `json:"self"`
	activity.Cluster
	Clusters  []activity.Cluster `json:"clusters"`  // the selectable clusters; the first is the default
	Processes []Process          `json:"processes"` // excludes processes that were stopped cleanly
	Rounds    []Round            `json:"rounds"`    // the last 64
	Ensemble  *activity.Ensemble `json:"ensemble"`  // nil for a standalone server; of ZooKeeper, only addresses
	Log       []Line             `json:"log"`       // the last 200 lines of all processes
	// Problem is the state that "jubatus model list" shows, unless that is ready. Only "jubatus up" knows it.
	Problem string `json:"problem,omitempty"`
	// Risks are the warnings of "jubatus cluster check", for all models. Other programs than "jubatus up" know
	// only those about clocks and open files.
	Risks []activity.Risk `json:"risks,omitempty"`
	// Conditions has the Problem of every model that has one, with its remedy.
	Conditions []activity.Condition `json:"conditions,omitempty"`
}

// The states of a process.
const (
	Up   = "up"
	Away = "away" // it does not answer
)

// Process is a process of the cluster. If it is away, its metrics are the last
// known ones. Rates and latencies are those of the last ten seconds.
type Process struct {
	Addr  string       `json:"addr"`
	Kind  string       `json:"kind"`
	State string       `json:"state"`
	Since float64      `json:"since"` // start time or, if it is away, time of its last answer
	Error string       `json:"error"` // why it is away
	Away  [][2]float64 `json:"away"`  // periods without an answer in the last ten minutes
	activity.Metrics
	Gateway  bool              `json:"gateway,omitempty"`  // it is a proxy that serves all types
	Learning bool              `json:"learning,omitempty"` // it is the learning server among several
	Samples  []activity.Sample `json:"samples"`            // one for each second of the last three minutes
}

// Round is a MIX.
type Round struct {
	At       float64  `json:"at"`
	Took     float64  `json:"took"`
	Bytes    int      `json:"bytes"`
	Version  uint64   `json:"version"`
	Examples uint64   `json:"examples"` // total over all servers
	Servers  []string `json:"servers"`  // the servers that took part
}

// Line is a line of a process's log.
type Line struct {
	Addr string `json:"addr"`
	activity.Line
}
