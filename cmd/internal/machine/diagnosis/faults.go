package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// This file interprets the reports of servers that run, but cannot do all of their work.

// maxCauses is the number of causes that one line names.
const maxCauses = 3

const (
	repairNetwork = "check the network and the firewalls between these machines. " +
		"If a server has too many open files, raise its limit (ulimit -n, or LimitNOFILE for systemd)"
	repairHungDisk = "repair the disk or the network volume of its state directory, or stop its machine"
	restoreHolder  = "check the network and the disks of the other machines. Updates then continue by themselves"
	awaitRejoin    = "remove the cause, and the server returns by itself"
)

// Withdrawn returns the causes for which servers have withdrawn, by their addresses.
func (o Observation) Withdrawn() map[string]string {
	causes := map[string]string{}
	for _, r := range o.reports {
		if r.Withdrawn != "" {
			causes[r.Server.Addr()] = r.Withdrawn
		}
	}
	for id, m := range o.manifest.Roster { // a server's status may be ahead of its report
		status := o.answers[m.Address].status
		if status["server_id"] == id && status["withdrawn"] != "" {
			causes[m.Address] = status["withdrawn"]
		}
	}

	for _, s := range o.registered {
		delete(causes, s.Identity.Addr())
	}
	return causes
}

// excused returns the sorted addresses of the withdrawn servers, provided that another one answers in their place.
// They count as running then: they are worth a warning, but no command fails or waits because of them.
func (o Observation) excused() []string {
	if len(o.actives) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(o.Withdrawn()))
}

// countExcused returns how many of the servers that the connected machines are to run are excused. The servers of
// a stalled agent count as excused.
func (o Observation) countExcused() (n int) {
	if len(o.actives) == 0 {
		return 0
	}

	// A withdrawal may so far show only in a server's status, which names no machine. Model.Excused counts all other
	// servers, and those of a stalled agent in any case.
	reported := o.reports.Withdrawn()
	for _, addr := range o.excused() {
		hasReport := slices.ContainsFunc(reported, func(r health.Report) bool { return r.Server.Addr() == addr })
		if !hasReport && !o.hasStalledAgent(addr) {
			n++
		}
	}
	for _, servers := range o.Model.Excused(o.machines, o.registered, reported) {
		n += servers
	}
	return n
}

// away returns the ids of the members that are neither registered nor excused.
func (o Observation) away() []string {
	excused := o.excused()
	return slices.DeleteFunc(o.manifest.Away(o.registered), func(id string) bool {
		addr := o.manifest.Roster[id].Address
		return slices.Contains(excused, addr) || o.hasStalledAgent(addr) && len(o.actives) > 0
	})
}

// hasStalledAgent reports whether the server at addr is on a machine whose agent waits for its disk.
func (o Observation) hasStalledAgent(addr string) bool {
	return slices.ContainsFunc(o.stalled(), func(m wanted.Machine) bool { return m.Hosts(addr) })
}

// stalled returns the machines whose agents wait for their disks.
func (o Observation) stalled() []wanted.Machine {
	return slices.DeleteFunc(slices.Clone(o.machines), func(m wanted.Machine) bool { return !m.Stalled })
}

// diagnoseExcused returns the problem of a withdrawn server that this machine cannot call, and its solution, or nothing.
// That is also a problem before the server withdraws, so withdrawing does not change the result of a check.
func (o Observation) diagnoseExcused(addr string) (what, do string) {
	if err := o.answers[addr].err; err != nil {
		return fmt.Sprintf("%s is running, but does not answer: %v", addr, err), "see its log, and check the network between this machine and it"
	}
	return "", ""
}

func withdrawal(addr, cause string) string { return addr + " has withdrawn: " + cause }

// faults returns a warning for each withdrawn server, each hung disk, and each server that cannot reach its peers or
// copy its updates to them.
func (o Observation) faults() (faults []activity.Risk) {
	model := o.model()
	add := func(what, remedy string) {
		faults = append(faults, activity.Risk{
			Cluster: activity.Cluster{Type: model.Type, Name: model.Name},
			Cost:    activity.CostFault, What: model.String() + ": " + what, Remedy: remedy,
		})
	}

	for _, r := range o.confirmed() {
		remedy := repairNetwork
		if r.Disk == health.Hung {
			remedy = repairHungDisk
		}
		if causes := r.Causes(); len(causes) > 0 {
			add(summarize(causes), remedy)
		}
	}

	withdrawn := o.Withdrawn()
	for _, addr := range slices.Sorted(maps.Keys(withdrawn)) {
		add(withdrawal(addr, withdrawn[addr]), awaitRejoin)
	}

	for _, s := range o.registered {
		addr := s.Identity.Addr()
		if cause := o.answers[addr].status["holder_error"]; cause != "" {
			add(addr+" refuses updates, because "+cause, restoreHolder)
		}
	}

	for _, m := range o.stalled() {
		if o.Model.Machines[m.Name] > 0 {
			add("the machine "+m.Name+" starts and stops no servers, because writes to its disk hang", repairHungDisk)
		}
	}
	return faults
}

// confirmed returns the reports without the complaints about peers that have no report themselves. While any server has a
// report, all running servers have one, so such a peer has been killed or is restarting, and the network is not to blame.
func (o Observation) confirmed() (reports health.Reports) {
	running := map[string]bool{}
	for _, r := range o.reports {
		running[r.Server.Addr()] = true
	}

	for _, r := range o.reports {
		r.Unreachable = maps.Clone(r.Unreachable)
		maps.DeleteFunc(r.Unreachable, func(peer, _ string) bool { return !running[peer] })
		reports = append(reports, r)
	}
	return reports
}

// Causes returns one line with the faults that the model's servers report, or "".
func (o Observation) Causes() string {
	var causes []string
	for _, r := range o.confirmed() {
		causes = append(causes, r.Causes()...)
	}
	if len(causes) > 0 {
		return summarize(causes)
	}

	withdrawn := o.Withdrawn()
	for _, addr := range slices.Sorted(maps.Keys(withdrawn)) {
		causes = append(causes, withdrawal(addr, withdrawn[addr]))
	}
	return summarize(causes)
}

// explain adds the Causes to what a model waits for.
func (o Observation) explain(state string) string {
	if causes := o.Causes(); causes != "" {
		return state + ": " + causes
	}
	return state
}

func summarize(causes []string) string {
	if len(causes) <= maxCauses {
		return strings.Join(causes, "; ")
	}
	return fmt.Sprintf("%s; and %d more", strings.Join(causes[:maxCauses], "; "), len(causes)-maxCauses)
}
