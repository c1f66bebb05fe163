package programs

import (
	"context"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/visor/firewall"
)

// checkFirewalls logs the ports that are closed between this machine and the others, and returns them as warnings.
func (r *agent) checkFirewalls(ctx context.Context, c coord.Coordinator, self coord.Identity) string {
	listing, cancel := context.WithTimeout(ctx, riskLimit)
	defer cancel()
	agents, err := coord.FetchNodes(listing, c, coord.Supervisors)
	if err != nil {
		r.logger.Warn("the ports between the machines were not checked: " + err.Error())
		return ""
	}

	closed := firewall.Checker{Self: self, Certs: r.certs}.Check(ctx, agents)
	if len(closed) == 0 || ctx.Err() != nil {
		return ""
	}

	var text strings.Builder
	for _, line := range closed {
		r.logger.Warn(line)
		text.WriteString("\nwarning: " + activity.Visible(line, 300))
	}
	text.WriteString("\n    open these ports in the firewalls between the machines\n")
	return text.String()
}
