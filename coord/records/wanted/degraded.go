package wanted

import (
	"context"
	"net"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// This file finds the machines that are connected, but cannot do their work.

// MachinesByHealth is like Machines, but sets Degraded and Stalled, and lists the degraded machines last. The order
// matters because the first machine plans all changes and archives versions, which it could not do with a hung disk.
func MachinesByHealth(ctx context.Context, c coord.Coordinator) ([]Machine, error) {
	machines, _, err := readMachinesAndReports(ctx, c)
	return machines, err
}

// readMachinesAndReports is like MachinesByHealth, but also returns the health reports that it has read.
func readMachinesAndReports(ctx context.Context, c coord.Coordinator) ([]Machine, health.Reports, error) {
	all, err := Machines(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	reports, err := health.Read(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	return ByHealth(all, reports), reports, nil
}

// ByHealth returns the machines in all with Degraded and Stalled set according to reports, and the degraded ones last.
func ByHealth(all []Machine, reports health.Reports) []Machine {
	// If most machines report a hung disk, the cluster is merely overloaded. No machine then counts as stalled, so
	// changes wait for all of them.
	stalls := func(m Machine) bool { return slices.ContainsFunc(reports.OfAgents(), m.Sent) }
	overloaded := 2*countMatching(all, stalls) > len(all)

	var healthy, degraded []Machine
	for _, m := range all {
		m.Stalled = stalls(m) && !overloaded
		m.Degraded = m.Stalled || slices.ContainsFunc(reports.Withdrawn(), m.Sent)
		if m.Degraded {
			degraded = append(degraded, m)
		} else {
			healthy = append(healthy, m)
		}
	}
	return append(healthy, degraded...)
}

// Sent reports whether the health report r comes from a process on m.
func (m Machine) Sent(r health.Report) bool { return m.hasNameOrHost(r.Machine) }

// Runs reports whether the registered server s runs on m.
func (m Machine) Runs(s manifest.Server) bool { return m.hasNameOrHost(s.Machine) }

// Hosts reports whether addr, a host:port, is on the host of m.
func (m Machine) Hosts(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && m.hasNameOrHost(host)
}

// hasNameOrHost reports whether name is the name or the host of m. A server without a certificate knows only its host.
func (m Machine) hasNameOrHost(name string) bool {
	host, _, err := net.SplitHostPort(m.Agent)
	return name == m.Name || err == nil && name == host
}

// Excused counts, for each of machines, the servers of m that cannot register because of a fault. Changes of the model
// do not wait for such servers. registered and reports must be the registered servers and the health reports of m.
func (m Model) Excused(machines []Machine, registered manifest.Servers, reports health.Reports) map[string]int {
	// A server that unregisters because of a fault publishes a health report, which can remain after the server is
	// back. So ignore the reports of registered servers.
	withdrawn := slices.DeleteFunc(reports.Withdrawn(), func(r health.Report) bool {
		return slices.ContainsFunc(registered, func(s manifest.Server) bool { return s.Identity == r.Server })
	})

	excused := map[string]int{}
	for _, machine := range machines {
		placed := m.Machines[machine.Name]
		n := min(placed, countMatching(withdrawn, machine.Sent))
		if machine.Stalled {
			n = placed - countMatching(registered, machine.Runs)
		}
		if n > 0 {
			excused[machine.Name] = n
		}
	}
	return excused
}

func countMatching[S ~[]E, E any](all S, matches func(E) bool) (n int) {
	for _, e := range all {
		if matches(e) {
			n++
		}
	}
	return n
}

func totalServers(byMachine map[string]int) (sum int) {
	for _, n := range byMachine {
		sum += n
	}
	return sum
}
