package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/visor"
)

// This file compares what runs with what is wanted.

// Ready is the state of a model that has no problem.
const Ready = "ready"

// State returns Ready, or a few words on what the model waits for or why it refuses calls.
func (o Observation) State() string {
	state, _ := o.stateWithRemedy()
	return state
}

// Unready is like State, but returns nothing if the model works, even if it does so without the servers of faulty machines.
func (o Observation) Unready() string {
	if state, _ := o.unfinished(); state != "" {
		return o.explain(state)
	}
	what, _ := o.diagnoseRegistered()
	return what
}

// diagnoseRegistered returns the first problem of the registered servers that were asked, and its solution.
func (o Observation) diagnoseRegistered() (what, do string) {
	for _, s := range o.registered {
		if what, do := o.diagnoseServer(s); what != "" && o.answers[s.Identity.Addr()].asked() {
			return what, do
		}
	}
	return "", ""
}

func (o Observation) stateWithRemedy() (state, remedy string) {
	if state, remedy := o.Pending(); state != "" {
		return o.explain(state), remedy
	}
	if what, remedy := o.diagnoseRegistered(); what != "" {
		return what, remedy
	}
	for _, addr := range o.excused() {
		if what, remedy := o.diagnoseExcused(addr); what != "" {
			return what, remedy
		}
	}
	if away := o.away(); len(away) > 0 {
		_, remedy := o.diagnoseAway(away[0])
		return "waiting for the server at " + o.manifest.Roster[away[0]].Address, remedy
	}
	return Ready, ""
}

// Pending returns how a model's servers differ from those that are wanted, and what to do if that
// lasts. Both are empty if they do not differ.
func (o Observation) Pending() (state, do string) { return o.pending(0) }

// unfinished returns what a command still has to wait for, or nothing. Unlike Pending, it ignores the servers of
// absent machines if the other servers work without them. The absent servers follow the change when they rejoin.
func (o Observation) unfinished() (state, do string) {
	expected := 0
	if o.worksWithoutAway() {
		for _, name := range o.absent() {
			expected += o.Model.Machines[name]
		}
	}
	return o.pending(expected)
}

// worksWithoutAway reports whether the active servers can answer all calls.
func (o Observation) worksWithoutAway() bool {
	hasAllRows := o.manifest.Ring.Copies == 0 || o.manifest.Covered(o.registered.Has)
	return len(o.actives) > 0 && hasAllRows
}

// pending is Pending, but does not wait for an expected number of servers on absent machines.
func (o Observation) pending(expected int) (state, do string) {
	const wait = "wait, and see the logs of the machines if this does not end"
	m, absent := o.Model, o.absent()
	placed, leaving := 0, false
	for _, machine := range o.machines {
		_, leaves := o.leaving[machine.Name]
		placed, leaving = placed+m.Machines[machine.Name], leaving || leaves && m.Machines[machine.Name] > 0
	}
	working := placed - o.countExcused()
	registered, active := len(o.registered), len(o.actives)
	lacksMachine := placed+expected < m.Servers
	blocked, unblock := o.blocked()
	switch f := o.Failure(); {
	case m.ID == "":
		return "", ""
	case m.Deleted:
		return "being deleted", wait
	case m.NextConfig != "":
		return "getting its configuration", wait
	case f != nil:
		return notStarting(f),
			"remove the cause on its machine, and it starts within a minute. Or change the model: jubatus model update, or delete"
	case blocked != "":
		return blocked, unblock
	case m.Source != nil:
		return o.pendingSource(wait)
	case lacksMachine && len(absent) > 0:
		return "waiting for the machine " + strings.Join(absent, ", "), startOrRemove(absent[0])
	case lacksMachine && active == working:
		return "waiting for a machine with room for its servers", "wait, add a machine, or use jubatus model scale"
	case lacksMachine, active < min(working, m.Servers):
		return "starting servers", wait
	case leaving:
		return "moving servers", wait
	case working > m.Servers && len(absent) > 0 && !o.worksWithoutAway():
		return "retiring servers, whose rows cannot move without the machine " + strings.Join(absent, ", "), startOrRemove(absent[0])
	case working > m.Servers || registered != working || active != working:
		return "retiring servers", wait
	case len(absent) == 0 && len(o.away()) > 0:
		return "retiring servers", wait // a server has not finished leaving
	}
	return "", ""
}

func startOrRemove(machine string) string {
	return "start jubatus up there. If it will never return: jubatus machine remove --gone " + shell.Quote(machine)
}

func notStarting(f *visor.Child) string {
	return fmt.Sprintf("the server %s does not start: %s", f.ID, wanted.Reason(f.Error, f.Output))
}

// blocked describes a server that waits for its state directory before it registers, and the solution.
func (o Observation) blocked() (what, do string) {
	for _, addr := range o.unregistered(o.children) {
		status := o.answers[addr].status
		if _, cause, is := strings.Cut(status["state_error"], "cannot write its state directory: "); is {
			return addr + " cannot write its state directory: " + cause, repairDisk(status)
		}
	}
	return "", ""
}

// pendingSource is Pending for a model whose servers are on hold for a file.
func (o Observation) pendingSource(wait string) (state, do string) {
	s := o.Model.Source
	state = "loading its data"
	if s.Export {
		state = "moving its data"
	}
	switch {
	case !o.connected(s.Machine):
		return "waiting for the machine " + s.Machine + ", which has its data",
			"start jubatus up there. If it will never return, delete the model, and create it from a file or restore it again"
	case s.Error != "":
		return state + ", which has failed so far: " + s.Error, "remove the cause, and the machine " + s.Machine + " continues by itself"
	}
	return state, wait
}

func (o Observation) connected(name string) bool {
	return slices.ContainsFunc(o.machines, func(m wanted.Machine) bool { return m.Name == name })
}

// absent returns the sorted names of the machines that should run servers of the model, and are not connected.
func (o Observation) absent() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.Model.Machines)), o.connected)
}

// Failure returns a server that has ended several times and does not run now, or nil.
func (o Observation) Failure() *visor.Child {
	for _, c := range o.children {
		if c.Type == o.Cluster.Type && c.Name == o.Cluster.Name && (c.State == visor.Failed || c.State == visor.Backoff && c.Restarts > 1) {
			return &c
		}
	}
	return nil
}

// Broken reports whether no server can use the model that it has, so that only other data would help.
func (o Observation) Broken() bool {
	belowLowWaterMark := func(s manifest.Server) bool {
		return outcome.OfText(o.answers[s.Identity.Addr()].status["lifecycle_reason"]) == outcome.BelowLowWaterMark
	}
	return len(o.actives) == 0 && (o.Failure() != nil || slices.ContainsFunc(o.registered, belowLowWaterMark))
}

// model returns the type and name by which users know the cluster.
func (o Observation) model() backup.Cluster {
	return backup.Cluster{Type: o.Cluster.Type, Name: cmp.Or(o.Name, o.Cluster.Name)}
}

// Stuck reports whether the model stays Pending until someone removes the cause.
func (o Observation) Stuck() bool {
	blocked, _ := o.blocked()
	s := o.Model.Source
	return blocked != "" || o.Failure() != nil || len(o.absent()) > 0 || s != nil && s.Error != ""
}

// Active returns the servers that proxies call.
func (o Observation) Active() []coord.Identity { return o.actives }
