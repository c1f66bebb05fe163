package main

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
)

// readOnlyCommands lists the commands that connect to a cluster without changing it.
var readOnlyCommands = []string{
	"cert list", "cert show", "cluster backup", "cluster check", "machine list",
	"model compare", "model export", "model history", "model list", "token list",
}

// enableAudit makes c and its subcommands record themselves in the audit trail of the cluster that they connect to,
// unless readOnlyCommands lists them. A new command is thus audited by default. parent is the name of c's parent
// command, or is empty.
func enableAudit(parent string, c *cli.Command) {
	name := strings.TrimSpace(parent + " " + c.Name)
	for _, sub := range c.Subcommands {
		enableAudit(name, sub)
	}
	if len(c.Subcommands) == 0 && !slices.Contains(readOnlyCommands, name) {
		c.Action = connect.Audited(name, c.Action)
	}
}
