package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// finding is a problem of a cluster's servers.
type finding struct {
	subject subject
	ensemble.Problem
}

// subject is what a finding is about: the process at an address, or else the cluster.
type subject struct {
	cluster backup.Cluster
	addr    string
}

// recurring returns the later findings whose subjects had an earlier one.
func recurring(earlier, later []finding) []finding {
	return slices.DeleteFunc(slices.Clone(later), func(f finding) bool {
		return !slices.ContainsFunc(earlier, func(e finding) bool { return e.subject == f.subject })
	})
}

// diagnose returns the problems of the servers of some clusters.
func diagnose(clusters []Observation) (findings []finding) {
	for _, o := range clusters {
		add := func(addr, what, do string) {
			if what != "" {
				findings = append(findings, finding{subject{o.Cluster, addr}, ensemble.Problem{What: o.model().String() + ": " + what, Do: do}})
			}
		}
		if o.unreadable != nil {
			add("", o.unreadable.Error(), "use the release that the servers run. If the record is damaged, restore a backup: "+
				"jubatus cluster restore --force --no_models FILE. In your own etcd, delete it, and the servers write it again: "+
				"etcdctl del "+shell.Quote(coord.LowWaterMarkPath(o.Cluster.Type, o.Cluster.Name)))
		}
		if what, do := o.Pending(); what != "" {
			add("", fmt.Sprintf("%s (%d of %s active)", what, len(o.actives), backup.Count(o.Model.Servers)), do)
		}
		for _, s := range o.registered {
			what, do := o.diagnoseServer(s)
			add(s.Identity.Addr(), what, do)
			if what == "" {
				what, do = o.diagnoseMissedMix(s.Identity.Addr())
				add(s.Identity.Addr(), what, do)
			}
			what, do = o.diagnoseRelease(s.Identity.Addr())
			add(s.Identity.Addr(), what, do)
		}
		what, do := o.diagnoseDelay()
		add("", what, do)
		what, do = o.diagnoseConfig()
		add("", what, do)
		for _, addr := range o.excused() {
			what, do := o.diagnoseExcused(addr)
			add(addr, what, do)
		}
		for _, id := range o.away() {
			what, do := o.diagnoseAway(id)
			add(o.manifest.Roster[id].Address, what, do)
		}
	}
	return findings
}

// diagnoseConfig returns the problem of servers that run with another configuration than the stored one, as after the
// restore of an earlier snapshot, and its solution, or nothing.
func (o Observation) diagnoseConfig() (what, do string) {
	used, err := config.Parse([]byte(o.manifest.Epoch.Config))
	if err != nil || o.manifest.Legacy || len(o.actives) == 0 || o.Model.Paused() {
		return "", ""
	}
	if stored, err := config.Parse(o.config); err == nil && config.Equal(stored, used) {
		return "", ""
	}
	command := "jubatus model update " + shell.Quote(o.Name) + " --config FILE"
	if o.Model.ID == "" {
		command = fmt.Sprintf("stop all of them, and run jubaconfig -c write -t %s -n %s -f FILE", shell.Quote(o.Cluster.Type), shell.Quote(o.Cluster.Name))
	}
	return "the stored configuration is not the one that its servers use, so a restart may set the model aside",
		"write the text that their method get_config returns to a file. Then: " + command
}

// diagnoseServer returns the problem of a registered server and its solution, or nothing.
func (o Observation) diagnoseServer(s manifest.Server) (what, do string) {
	addr := s.Identity.Addr()
	a := o.answers[addr]
	lifecycle, reason := a.status["lifecycle"], a.status["lifecycle_reason"]
	switch {
	case a.err != nil:
		return fmt.Sprintf("%s is registered, but does not answer: %v", addr, a.err),
			"see its log, and check the network between this machine and it. If it hangs, kill it and start it again"
	case outcome.OfText(reason) == outcome.BelowLowWaterMark:
		return addr + " does not serve, because it lacks updates that the cluster has acknowledged", o.resolveStuck()
	case lifecycle != "" && lifecycle != "serving":
		return transition(addr, a)
	case !slices.Contains(o.actives, s.Identity):
		return addr + " is registered, but not active", "wait, or see the reason in its log"
	case a.status["state_error"] != "":
		return fmt.Sprintf("%s cannot write its state directory, and refuses updates: %s", addr, a.status["state_error"]), repairDisk(a.status)
	case a.status["model_full"] != "":
		return addr + " has reached its memory limit, and refuses updates",
			"delete data from the model, or give the server more memory: jubatus up --server_memory, or --max_model"
	}
	return "", ""
}

// repairDisk returns the solution for a server that cannot write its state directory.
func repairDisk(status map[string]string) string {
	return "free space or repair the disk of " + shell.Quote(status["state"]) + " on its machine; the server then continues by itself"
}

// resolveStuck returns the solution for a server that lacks updates that the manifest's low-water mark requires.
func (o Observation) resolveStuck() string {
	if len(o.actives) > 0 {
		return "wait until it has copied the model of an active server, or see in its log why it cannot"
	}
	return "start the cluster's other servers. If their disks are lost, continue with the newest model that is left: " +
		"jubatus cluster forget --accept_loss " + shell.Quote(o.model().String())
}

// transition describes a server that is starting or stopping.
func transition(addr string, a answer) (what, do string) {
	what = addr + " is " + a.status["lifecycle"]
	if reason := a.status["lifecycle_reason"]; reason != "" {
		what += ": " + reason
	}
	return what, "wait, and see its log if this does not end"
}

// diagnoseAway returns the problem of a member without a session, and its solution.
func (o Observation) diagnoseAway(id string) (what, do string) {
	addr := o.manifest.Roster[id].Address
	if cause := o.Withdrawn()[addr]; cause != "" {
		return withdrawal(addr, cause), awaitRejoin
	}

	switch a := o.answers[addr]; {
	case a.status["server_id"] != id:
		return fmt.Sprintf("the server %s, last at %s, is away; its disk may have updates that no other server has", id, addr),
			"start it again with its state directory. If that is lost: jubatus cluster forget " + shell.Quote(o.model().String()) + " " + shell.Quote(id)
	case a.status["lifecycle"] == "serving":
		return addr + " is running, but has no coordination session", "check the network between it and the members, and see its log"
	default:
		return transition(addr, a)
	}
}

// diagnoseRelease returns the problem of a server of an earlier release and its solution, or nothing.
func (o Observation) diagnoseRelease(addr string) (what, do string) {
	release := o.answers[addr].status["program_version"]
	if release == "" || !version.Earlier(release) {
		return "", ""
	}

	do = "install this release on its machine, and restart jubatus up there"
	if o.Model.ID == "" {
		do = fmt.Sprintf("restart it with this release. If an agent runs it, upgrade the agent, then: jubactl -c restart -s %s -t %s -n %s",
			shell.Quote("juba"+o.Cluster.Type), shell.Quote(o.Cluster.Type), shell.Quote(o.Cluster.Name))
	}
	return "the server " + addr + " runs an earlier release", resolveRelease(release, do)
}

// resolveRelease returns the steps that upgrade one process, unless its release is too old for that.
func resolveRelease(release, steps string) string {
	if version.Before(release, version.OldestPeer) {
		return version.TooOldRemedy
	}
	return steps
}

// diagnoseMachines returns the problems of the machines of "jubatus up".
func diagnoseMachines(record wanted.Record, machines []wanted.Machine) (problems []ensemble.Problem) {
	for _, name := range slices.Sorted(maps.Keys(record.Leaving)) {
		if d := record.Leaving[name]; d.Released && !d.Gone && len(record.Uses(name)) == 0 {
			continue // a removal that was run on that machine itself has already returned
		}
		what, do := Departure(record, name, machines)
		problems = append(problems, ensemble.Problem{What: "the machine " + name + " is being removed: " + what, Do: do})
	}
	for _, m := range machines {
		if version.Earlier(m.Release) {
			problems = append(problems, ensemble.Problem{
				What: "the machine " + m.Name + " runs an earlier release",
				Do:   resolveRelease(m.Release, "install this release there, and restart jubatus up, which restarts its servers"),
			})
		}
	}
	return problems
}

// Departure returns what the removal of a machine waits for, and what to do if that lasts.
func Departure(r wanted.Record, name string, machines []wanted.Machine) (what, do string) {
	const wait = "wait, and see jubatus model list"
	switch d, uses := r.Leaving[name], r.Hosts(name); {
	case !d.Gone && !d.Drained && !slices.ContainsFunc(machines, func(m wanted.Machine) bool { return m.Name == name }):
		return "waiting for it to return", startOrRemove(name)
	case d.Obstacle != "":
		return "its member cannot move yet: " + d.Obstacle, "start the other machines"
	case len(uses) > 0:
		return "moving the servers of " + strings.Join(uses, ", "), wait
	case !d.Gone && !d.Drained, d.Gone && d.Released:
		return "waiting until its servers have left", wait
	}
	return "moving its member of the coordination service", "wait, and see jubatus cluster members"
}
