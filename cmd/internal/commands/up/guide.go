package up

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// guide returns what the user can do next.
func (r *run) guide(ctx context.Context, c coord.Coordinator, gateway error) string {
	m := r.machine
	var b strings.Builder
	fmt.Fprintf(&b, "This machine, %s, is in a cluster%s.\n", m.Address, r.others(ctx, c))
	if !m.Publish() && !sameCluster(m, coordination.ThisMachine()) {
		fmt.Fprintf(&b, `
Other programs on this machine use another cluster, unless you set
   export JUBATUS_CLUSTER=%s JUBATUS_TLS=%s
`, shell.Quote(m.Cluster()), shell.Quote(m.TLS()))
	}
	b.WriteString(r.nextMachine(ctx, c))
	b.WriteString(`
Create a model, and print what a client on another machine needs:
   jubatus model create first --type classifier
   jubatus client first

`)
	switch local := "http://" + m.LocalGateway(); {
	case gateway != nil:
		fmt.Fprintf(&b, "There is no gateway yet: %v. --gateway_port chooses another port.\n", gateway)
	case m.Gateway() > 0:
		fmt.Fprintf(&b, "Calls: %s/v1/NAME/METHOD\nWeb page: %s/\n", local, local)
	}
	if log := r.logFile(); log != "" {
		fmt.Fprintf(&b, "Log: %s\n", log)
	}
	return b.String()
}

// nextMachine returns the part of the guide that says how to add a machine.
func (r *run) nextMachine(ctx context.Context, c coord.Coordinator) string {
	if !r.invite && r.secret != "" { // other machines join with the same secret
		return ""
	}
	if !r.invite {
		return "\nPrint the command that adds a machine:\n   jubatus cert token\n"
	}
	command, err := invite(ctx, c, r.machine)
	if err != nil {
		return fmt.Sprintf("\nThere is no command for adding a machine yet: %v. This prints one:\n   jubatus cert token\n", err)
	}
	return fmt.Sprintf("\nAdd a machine, by running this there within an hour:\n   %s\n", command)
}

// sameCluster reports whether two nodes on this computer are in one cluster. other may be nil.
func sameCluster(m, other *coordination.Machine) bool {
	return other != nil && slices.ContainsFunc(m.Members, func(slot string) bool {
		return slot == other.Slot() || slices.Contains(other.Members, slot)
	})
}

// others returns how many other machines are in the cluster now.
func (r *run) others(ctx context.Context, c coord.Coordinator) string {
	agents, err := coord.FetchNodes(ctx, c, coord.Supervisors)
	if err != nil {
		return ""
	}
	self := coord.Identity{Host: r.machine.Address, Port: r.machine.Port}
	switch n := len(slices.DeleteFunc(agents, func(id coord.Identity) bool { return id == self })); n {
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
	return "jubatus up --join " + shell.Quote(i.String()), nil
}
