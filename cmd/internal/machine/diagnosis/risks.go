package diagnosis

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Risks returns the faults that are published or that probes have found, and then what the loss of one machine
// would cost, unless the cluster has only one. clusters is the result of Observe. It calls no servers or agents.
func Risks(ctx context.Context, c coord.Coordinator, clusters []Observation, survey *ensemble.Survey, probes Probes) ([]activity.Risk, error) {
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	connected, err := wanted.Machines(ctx, c)
	if err != nil {
		return nil, err
	}

	faults, err := filesFaults(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, o := range clusters {
		o.reports = merge(o.reports, probes.reports.Of(o.Cluster.Type, o.Cluster.Name))
		faults = append(faults, o.faults()...)
	}

	losses := assess(clusters, votersOf(survey), len(connected))
	risks := activity.Distinct(activity.Faults(probes.readings), faults, losses)
	for i, risk := range risks {
		risks[i].Consequence = slices.Contains([]string{restoreMachines, restoreWithdrawn, awaitRejoin}, risk.Remedy)
	}
	return risks, nil
}

// voter is a voting member of the coordination service.
type voter struct {
	host    string
	running bool
}

// votersOf returns the voting members in a survey, or none for an etcd that Jubatus does not host.
func votersOf(s *ensemble.Survey) (voters []voter) {
	if s.Ensemble == nil {
		return nil
	}

	for _, slot := range s.Ensemble.Wanted {
		answer := s.Answers[slot]
		joining := answer != nil && (answer.Member == nil || answer.Member.Learner)
		if !joining {
			voters = append(voters, voter{host: hostOf(slot), running: answer != nil})
		}
	}
	return voters
}

// assess returns the risks of a cluster in which some machines of "jubatus up" are connected.
func assess(clusters []Observation, voters []voter, connected int) (risks []activity.Risk) {
	hosts := map[string]bool{}
	for _, v := range voters {
		hosts[v.host] = true
	}
	for _, o := range clusters {
		for _, addr := range o.addresses() {
			hosts[hostOf(addr)] = true
		}
	}
	if max(connected, len(hosts)) < 2 {
		return nil
	}

	if risk, found := coordinationRisk(voters); found {
		risks = append(risks, risk)
	}
	for _, o := range clusters {
		if risk, found := o.risk(); found {
			model := o.model()
			risk.Cluster = activity.Cluster{Type: model.Type, Name: model.Name}
			risks = append(risks, risk)
		}
	}
	return risks
}

// coordinationRisk reports whether the voters would lose their majority if one machine failed.
func coordinationRisk(voters []voter) (risk activity.Risk, found bool) {
	votes := map[string]int{} // the number of running voters, by host
	running := 0
	for _, v := range voters {
		if v.running {
			votes[v.host]++
			running++
		}
	}

	majority := len(voters)/2 + 1
	needed := slices.DeleteFunc(slices.Sorted(maps.Keys(votes)), func(host string) bool { return running-votes[host] >= majority })
	if len(needed) == 0 {
		return risk, false
	}

	risk = activity.Risk{
		Cost:   activity.CostCoordination,
		What:   losing(needed) + " would stop the coordination service, and with it MIX and all changes of models",
		Remedy: "join machines until three of them vote; jubatus cluster members lists the voters",
	}
	switch {
	case running < len(voters):
		risk.Remedy = restoreMachines
	case running >= 3 && len(votes) == 1:
		risk.Remedy = "all nodes share this machine, which is enough for a trial. In production, run each on a machine of its own"
	case running >= 3:
		risk.Remedy = "run each voter on a machine of its own; jubatus cluster members lists the voters"
	}
	return risk, true
}

const restoreMachines = "start the machines that are away, or replace them"

const restoreWithdrawn = "remove the cause for which a server has withdrawn"

// risk reports whether a model would lose data if one machine failed.
func (o Observation) risk() (risk activity.Risk, found bool) {
	servers := o.activeByMachine()
	machines := slices.Sorted(maps.Keys(servers))
	table, known := service.Lookup(o.Cluster.Type)
	if !known || len(machines) == 0 || o.Model.Deleted {
		return risk, false
	}

	if table.Doubles() && o.manifest.Ring.Copies < 2 {
		return activity.Risk{
			Cost:   activity.CostKeys,
			What:   fmt.Sprintf("%s would lose values of %s, which has a single copy of each key", losing(machines), o.model()),
			Remedy: "run jubatus cluster backup regularly; more servers add no copies",
		}, true
	}

	if len(machines) == 1 {
		updates := "its updates have only one copy"
		if o.needsSecondMachine() {
			updates = "it refuses updates until another one returns"
		}
		return activity.Risk{
			Cost:   activity.CostModel,
			What:   fmt.Sprintf("%s would lose %s, which runs on no other machine: %s", losing(machines), o.model(), updates),
			Remedy: o.resolveSingleCopy(),
		}, true
	}

	if !table.Divided || !table.Ring { // MIX gives each server the whole model
		return o.riskOfTwoMachines(machines)
	}
	needed := slices.DeleteFunc(machines, func(machine string) bool { return o.keepsRowsWithout(servers[machine]) })
	if len(needed) == 0 {
		return o.riskOfTwoMachines(slices.Sorted(maps.Keys(servers)))
	}
	return activity.Risk{
		Cost:   activity.CostRows,
		What:   fmt.Sprintf("%s could lose rows of %s, because some have no copy on another running machine", losing(needed), o.model()),
		Remedy: o.resolveRows(),
	}, true
}

// needsSecondMachine reports whether a running server accepts updates only while it reaches another machine.
func (o Observation) needsSecondMachine() bool {
	return slices.ContainsFunc(o.registered, func(s manifest.Server) bool { return len(o.manifest.Holders(s, o.registered)) > 0 })
}

// riskOfTwoMachines reports whether a model would refuse updates if one of its active machines failed. A third one that is only
// away is a problem of its own.
func (o Observation) riskOfTwoMachines(machines []string) (risk activity.Risk, found bool) {
	if len(machines) != 2 || len(o.manifest.Away(o.registered)) > 0 || !o.needsSecondMachine() {
		return risk, false
	}

	third := "start one of its servers on a third machine"
	switch {
	case o.Model.ID == "":
	case len(o.machines) < 3:
		third = "join a third machine"
	case o.Model.Servers < 3:
		third = fmt.Sprintf("jubatus model scale %s auto", shell.Quote(wanted.Base(o.Name)))
	default:
		third = "wait until a server is active on a third machine"
	}
	return activity.Risk{
		Cost:   activity.CostUpdates,
		What:   fmt.Sprintf("%s would stop the updates of %s, because each needs a copy on a second machine", losing(machines), o.model()),
		Remedy: third + ", or accept updates with one copy by starting both with --copies 1",
	}, true
}

// activeByMachine returns the active servers by the name of their machine. It uses hosts instead while
// any server runs a release that does not report its machine.
func (o Observation) activeByMachine() map[string]manifest.Servers {
	unnamed := slices.ContainsFunc(o.registered, func(s manifest.Server) bool { return s.Machine == "" })

	servers := map[string]manifest.Servers{}
	for _, s := range o.registered {
		machine := s.Machine
		if unnamed {
			machine = s.Identity.Host
		}
		if slices.Contains(o.actives, s.Identity) {
			servers[machine] = append(servers[machine], s)
		}
	}
	return servers
}

// keepsRowsWithout reports whether the other running servers have a copy of every row.
func (o Observation) keepsRowsWithout(lost manifest.Servers) bool {
	if o.manifest.Ring.Copies == 0 { // the original's ring gives a row to any two servers
		return len(lost) < 2
	}
	return o.manifest.Covered(func(id string) bool { return o.registered.Has(id) && !lost.Has(id) })
}

// resolveSingleCopy returns the remedy for a model that runs on one machine.
func (o Observation) resolveSingleCopy() string {
	switch {
	case len(o.excused()) > 0:
		return restoreWithdrawn
	case o.Model.ID == "":
		return "start one of its servers on another machine"
	case len(o.machines) < 2, len(o.absent()) > 0:
		return restoreMachines
	case o.Model.Servers < 2:
		return fmt.Sprintf("jubatus model scale %s %d", shell.Quote(wanted.Base(o.Name)), min(len(o.machines), 3))
	default:
		return "wait until a server is active on another machine; see jubatus model list"
	}
}

// resolveRows returns the remedy for rows whose copies are on one machine.
func (o Observation) resolveRows() string {
	switch {
	case o.manifest.Ring.Copies == 0:
		return "run at most one of its servers on each machine"
	case len(o.away()) > 0:
		return restoreMachines
	case len(o.excused()) > 0:
		return restoreWithdrawn
	default:
		return "wait until its servers have copied the rows"
	}
}

// losing begins a sentence about the loss of any one of some machines.
func losing(machines []string) string {
	if len(machines) == 1 {
		return "the failure of the machine " + machines[0]
	}
	return "the failure of any of the machines " + strings.Join(machines, ", ")
}

func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr) // recorded addresses always have a port
	return host
}
