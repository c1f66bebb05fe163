package wanted

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// This file decides which servers a machine starts and stops.

// Server is a server of this machine's agent.
type Server struct {
	Type, Name string
	ID         string // ip_port
	Wanted     bool   // it was started for a wanted model

	Stopping, Failed bool
	Reason           string        // why it has last ended by itself
	Age              time.Duration // since its last start

	// The reconciler sets these.
	Registered, Active bool
	Outdated           bool // it was started for another model with the name, or with another configuration
	Forgotten          bool // it has withdrawn, and is not in the roster
	Others             int  // active servers of its cluster on any machine
}

// Verb is what an agent is to do.
type Verb uint8

// The verbs.
const (
	Start  Verb = iota // start servers of a model until there are Count, and replace failed ones
	Pause              // stop a server, which stays in the roster
	Retire             // make a server leave its cluster
	Erase              // delete the state directories of a model, which has no servers here
	Revert             // return to a model's earlier configuration, because a server does not start
)

// Step is something that an agent is to do.
type Step struct {
	Verb       Verb
	Type, Name string
	Count      int    // of Start
	ID         string // of the server to pause or retire, or that does not start
}

// startupPatience is how long a server has to become active before it is retired anyway, and the time
// after which a failed one is started again.
const startupPatience = time.Minute

// planSteps returns what a machine with some servers does next. stranded has the names of the models with
// a member that is away and has its disk here. Such a server has not finished leaving, so it is
// started again, and then retired like any other that is not needed.
func planSteps(r Record, machine string, own []Server, stranded map[string]bool) (all []Step) {
	byCluster := map[activity.Cluster][]Server{}
	for _, s := range own {
		cluster := activity.Cluster{Type: s.Type, Name: s.Name}
		byCluster[cluster] = append(byCluster[cluster], s)

		wanted := r.Has(s.Type, s.Name)
		if !s.Stopping && (wanted && (r.Models[s.Name].Paused() || s.Outdated) || !wanted && s.Wanted) {
			all = append(all, Step{Verb: Pause, Type: s.Type, Name: s.Name, ID: s.ID})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Models)) {
		m := r.Models[name]
		servers := byCluster[activity.Cluster{Type: m.Type, Name: name}]
		step, failed := Step{Type: m.Type, Name: name}, slices.IndexFunc(servers, func(s Server) bool { return s.Failed })
		switch want := m.Machines[machine]; {
		case m.Deleted && len(servers) == 0:
			step.Verb = Erase
		case m.Paused() || slices.ContainsFunc(servers, func(s Server) bool { return s.Stopping || s.Outdated }):
			continue
		case failed >= 0 && m.Fallback != nil && (m.Fallback.Keeps || servers[failed].Others == 0):
			step.Verb, step.ID = Revert, servers[failed].ID // otherwise, others have replaced the model already
		case stranded[name] && m.Source == nil && len(servers) >= want && !slices.ContainsFunc(servers, func(s Server) bool { return !s.Registered }):
			step.Verb, step.Count = Start, len(servers)+1
		case len(servers) > want && m.Fixed() && (m.Source == nil || m.Source.Export || m.Source.Replace) && servers[len(servers)-1].Active:
			continue // its values have not been exported
		case len(servers) > want:
			last := servers[len(servers)-1]
			if i := slices.IndexFunc(servers, func(s Server) bool { return s.Forgotten }); i >= 0 {
				last = servers[i]
			}
			joining := !last.Active && !last.Failed && !last.Forgotten && last.Age < startupPatience
			if last.Others < m.Servers || joining {
				continue // it may have the only copy of the model, or updates to share
			}
			step.Verb, step.ID = Retire, last.ID
		case len(servers) < want || slices.ContainsFunc(servers, func(s Server) bool { return s.Failed && s.Age >= startupPatience }):
			step.Verb, step.Count = Start, want
		default:
			continue
		}
		all = append(all, step)
	}
	return all
}

// logDecoration matches what a server logs around the cause of its end.
var logDecoration = regexp.MustCompile(`^\[\S+\] (exception in main thread: (jubatus::\S+: )?)?| \(#\d+\) File: <zookeeper>`)

// Reason returns in one line why a process has ended, given how it did and its last output.
func Reason(how, output string) string {
	if i := max(strings.LastIndex(output, " FATAL "), strings.LastIndex(output, " ERROR ")); i >= 0 {
		return logDecoration.ReplaceAllString(strings.Join(strings.Fields(output[i:])[1:], " "), "")
	}
	return how
}
