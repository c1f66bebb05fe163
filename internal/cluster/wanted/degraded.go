package wanted

import (
	"context"
	"net"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/health"
)

// MachinesByHealth is like Machines, but marks the degraded ones and lists them last. The first machine of a list plans
// changes and keeps versions, which it could not do with a hung disk.
func MachinesByHealth(ctx context.Context, c coord.Coordinator) ([]Machine, error) {
	all, err := Machines(ctx, c)
	if err != nil {
		return nil, err
	}
	reports, err := health.Read(ctx, c)
	if err != nil {
		return nil, err
	}

	var healthy, degraded []Machine
	for _, m := range all {
		m.Degraded = slices.ContainsFunc(reports.Withdrawn(), m.runs)
		if m.Degraded {
			degraded = append(degraded, m)
		} else {
			healthy = append(healthy, m)
		}
	}
	return append(healthy, degraded...), nil
}

// runs reports whether the server of a report is on the machine. Without a certificate, a server knows only its host.
func (m Machine) runs(r health.Report) bool {
	host, _, err := net.SplitHostPort(m.Agent)
	return r.Machine == m.Name || err == nil && r.Machine == host
}
