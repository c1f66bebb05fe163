package activity

import "slices"

// Risk is what the failure of one machine or the expiry of a credential would cost, or a fault that the cluster
// tolerates. It is only a warning.
type Risk struct {
	Cluster        // the model; empty if it concerns none
	Cost    string `json:"cost"` // one of the constants below
	What    string `json:"what"`
	Remedy  string `json:"remedy"`

	// Consequence is set if the risk only follows from an absent machine or another fault, and ends with that.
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
	CostRows         = "rows"         // some have no copy on a second machine
	CostKeys         = "keys"         // the engine keeps a single copy of each
	CostCoordination = "coordination" // the voters would lose their majority
	CostAccess       = "access"       // a client's certificate or token expires, or strangers may have a role
	CostFault        = "fault"        // a link, a disk or a clock is faulty now, or a process lacks files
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
