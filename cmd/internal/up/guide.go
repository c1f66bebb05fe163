package up

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// guide returns what the user can do next.
func (r *run) guide(ctx context.Context, c coord.Coordinator) string {
	m := r.machine
	var b strings.Builder
	fmt.Fprintf(&b, "This machine, %s, is in a cluster%s.\n", m.Address, r.others(ctx, c))
	if !m.Publish() {
		fmt.Fprintf(&b, `
Other programs on this machine use another cluster, unless you set
   export JUBATUS_CLUSTER=%s JUBATUS_TLS=%s
`, m.Cluster(), shell.Quote(m.TLS()))
	}
	command, err := invite(ctx, c, m)
	if err != nil {
		command = "jubatus cert token    (prints the command. It failed now: " + err.Error() + ")"
	}
	fmt.Fprintf(&b, `
Add a machine, by running this there within an hour:
   %s

Start a first server:
   jubatus config classifier > classifier.json
   jubatus jubaconfig -c write -t classifier -n first -f classifier.json
   jubatus jubactl -c start -s jubaclassifier -t classifier -n first -N 1

Web page: http://localhost:%d/
Log: %s
`, command, m.Port, r.logFile())
	return b.String()
}

// others returns how many other machines are in the cluster now.
func (r *run) others(ctx context.Context, c coord.Coordinator) string {
	agents, err := coord.FetchNodes(ctx, c, coord.Supervisors)
	if err != nil {
		return ""
	}
	switch n := len(slices.DeleteFunc(agents, func(id coord.Identity) bool { return id.Host == r.machine.Address })); n {
	case 0:
		return " of its own"
	case 1:
		return " with one other"
	default:
		return fmt.Sprintf(" with %d others", n)
	}
}

// invite creates an invitation and returns the command with which a machine joins.
func invite(ctx context.Context, c coord.Coordinator, m *coordination.Machine) (string, error) {
	authority, err := cert.Read(filepath.Join(m.TLS(), cert.AuthorityFile))
	if err != nil {
		return "", err
	}
	i := enroll.NewInvitation(coord.Identity{Host: m.Address, Port: m.Port}.Addr(), authority.Raw)
	if err := i.Store(ctx, c, enroll.InvitationLifetime); err != nil {
		return "", err
	}
	return "jubatus up --join " + i.String(), nil
}
