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

// Server describes a server process that this machine's agent supervises.
type Server struct {
	Type, Name string

	// ID is the server's address as ip_port.
	ID string

	// Wanted is set if the server was started for a model in the Record, and not by jubactl.
	Wanted bool

	Stopping, Failed bool

	// Reason says why the process last exited by itself.
	Reason string

	// Age is the time since the process was last started.
	Age time.Duration

	// Registered is set if the server has registered in the coordination service, and Active if it is also listed as
	// active. The Reconciler sets these and the remaining fields.
	Registered, Active bool

	// Outdated is set if the server was started for an earlier model with this name, or with another configuration.
	Outdated bool

	// Forgotten is set if the server has unregistered itself because of a fault, and its model's manifest no longer
	// lists it as a member.
	Forgotten bool

	// Others counts the other active servers of its cluster, on all machines.
	Others int
}

// Verb is the kind of a Step.
type Verb uint8

// These are the actions that a Step can take.
const (
	Start  Verb = iota // start servers of a model until there are Count, and replace failed ones
	Pause              // stop a server, which stays a member of its model
	Retire             // make a server leave its cluster
	Erase              // delete the state directories of a model, which has no servers here
	Revert             // return to a model's earlier configuration, because a server does not start
)

// Step is one action that brings a machine's servers closer to the desired state.
type Step struct {
	Verb       Verb
	Type, Name string

	// Count is the number of servers that a Start step should result in.
	Count int

	// ID is the server to pause or retire. For Revert, it is the server that does not start.
	ID string
}

// serverStartupTimeout is how long a surplus server that is still starting is given to become active. After that, it is
// retired even if it is not active. It is also the delay after which a failed server is started again.
const serverStartupTimeout = time.Minute

// planSteps returns what machine must do next so that its servers, which are listed in localServers, match r.
//
// unfinishedHandovers is the set of the models with a member that has no session although its state directory is on
// this machine. Such a server has exited before it had handed over its data. It is started again, and then retired like
// any other surplus server.
func planSteps(r Record, machine string, localServers []Server, unfinishedHandovers map[string]bool) (all []Step) {
	byCluster := map[activity.Cluster][]Server{}
	for _, s := range localServers {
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
			// A server does not start with the new configuration. Revert only if the learned data are valid under both
			// configurations, or if no other server runs with the new one. If neither is true, the servers with the new
			// configuration have already emptied the model, and reverting would not restore its data.
			step.Verb, step.ID = Revert, servers[failed].ID
		case unfinishedHandovers[name] && m.Source == nil && len(servers) >= want && !slices.ContainsFunc(servers, func(s Server) bool { return !s.Registered }):
			step.Verb, step.Count = Start, len(servers)+1
		case len(servers) > want && m.Fixed() && (m.Source == nil || m.Source.Export || m.Source.Replace) && servers[len(servers)-1].Active:
			// The servers of this model cannot hand over their data. So a surplus server must run until the model has
			// been exported to a file, or its data would be lost.
			continue
		case len(servers) > want:
			last := servers[len(servers)-1]
			if i := slices.IndexFunc(servers, func(s Server) bool { return s.Forgotten }); i >= 0 {
				last = servers[i]
			}
			joining := !last.Active && !last.Failed && !last.Forgotten && last.Age < serverStartupTimeout
			if last.Others < m.Servers || joining {
				// Do not retire the server yet. It may have the only copy of the model, or updates that no other server
				// has.
				continue
			}
			step.Verb, step.ID = Retire, last.ID
		case len(servers) < want || slices.ContainsFunc(servers, func(s Server) bool { return s.Failed && s.Age >= serverStartupTimeout }):
			step.Verb, step.Count = Start, want
		default:
			continue
		}
		all = append(all, step)
	}
	return all
}

// logDecoration matches the text that a server's log puts around the cause of a fatal error.
var logDecoration = regexp.MustCompile(`^\[\S+\] (exception in main thread: (jubatus::\S+: )?)?| \(#\d+\) File: <zookeeper>`)

// Reason returns one line that says why a process has exited. That is the last error in the process's output. If there
// is none, it is the parameter how, a description of the exit status.
func Reason(how, output string) string {
	if i := max(strings.LastIndex(output, " FATAL "), strings.LastIndex(output, " ERROR ")); i >= 0 {
		return logDecoration.ReplaceAllString(strings.Join(strings.Fields(output[i:])[1:], " "), "")
	}
	return how
}
