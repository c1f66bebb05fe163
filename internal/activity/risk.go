package activity

import "slices"

// Risk is what the failure of one machine or the expiry of a credential would cost, or a fault that the cluster
// tolerates. It is only a warning.
type Risk struct {
	Cluster        // the affected model; empty if there is none
	Cost    string `json:"cost"` // one of the constants below
	What    string `json:"what"`
	Remedy  string `json:"remedy"`

	// Consequence is set if the risk is only a side effect of an absent machine or another fault, and ends with its cause.
	Consequence bool `json:"consequence,omitempty"`
}

// Condition is the state of a wanted model that is not ready.
type Condition struct {
	Cluster
	What   string   `json:"what"` // as in "jubatus model list"
	Remedy string   `json:"remedy"`
	Down   bool     `json:"down"`           // whether it is known to have no active server
	Away   []string `json:"away,omitempty"` // the addresses of its servers that have stopped without leaving
}

// The kinds of costs.
const (
	CostModel        = "model"        // all of its servers are on one machine
	CostRows         = "rows"         // some rows have no replica on a second machine
	CostKeys         = "keys"         // the engine keeps a single copy of each
	CostUpdates      = "updates"      // the model has two machines, and each needs the other for its second copies
	CostCoordination = "coordination" // the voters would lose their majority
	CostAccess       = "access"       // a client's certificate or token expires, or strangers may have a role
	CostFault        = "fault"        // a link, disk or clock is faulty, or a process is short of descriptors
)

// Distinct concatenates lists of risks, and leaves out repetitions.
func Distinct(lists ...[]Risk) (all []Risk) {
	for _, risk := range slices.Concat(lists...) {
		if !slices.Contains(all, risk) {
			all = append(all, risk)
		}
	}
	return all
}
