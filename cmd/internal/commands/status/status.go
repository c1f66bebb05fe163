// Package status implements "jubatus status" and "jubatus stop".
package status

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/addresses"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/internal/activity"
)

const nothing = `no "jubatus serve" or "jubatus up" of this user is running`

// Command returns the command "jubatus status".
func Command() *cli.Command {
	return command.New(command.Spec{
		Name: "status", Usage: `list this user's running "jubatus serve" and "jubatus up"`, UsageText: "jubatus status [--json]",
		Flags: []cli.Flag{command.FormatFlag(""), &cli.BoolFlag{Name: "json", Usage: "the same as --format json"}},
		Run: func(c *cli.Context, _ []string) error {
			all, err := running.List()
			if err != nil {
				return err
			}

			if command.WantsJSON(c) || c.Bool("json") {
				err = writeJSON(c.App.Writer, all)
			} else {
				_, err = fmt.Fprintln(c.App.Writer, table(all))
			}
			warnOfLostAddresses(c.App.ErrWriter, all)
			return err
		},
	})
}

// listed is a process in the output of --json.
type listed struct {
	Kind      string `json:"kind"` // serve, up, or server for one that a killed "jubatus up" has left
	Port      int    `json:"port"`
	AgentPort int    `json:"agent_port,omitempty"`
	Address   string `json:"address"`
	PID       int    `json:"pid"`
	Command   string `json:"command"`
	Directory string `json:"directory"`
}

func writeJSON(w io.Writer, all []running.Process) error {
	list := []listed{}
	for _, p := range all {
		kind := "serve"
		switch {
		case p.Server:
			kind = "server"
		case p.Agent != 0:
			kind = "up"
		}
		list = append(list, listed{Kind: kind, Port: p.Port, AgentPort: p.Agent, Address: p.Address, PID: p.PID, Command: p.Command, Directory: p.Dir})
	}

	text, err := json.MarshalIndent(list, "", "  ")
	if err == nil {
		_, err = fmt.Fprintln(w, activity.VisibleJSON(string(text)))
	}
	return err
}

// warnOfLostAddresses prints a warning for each node or server whose address this machine no longer has.
func warnOfLostAddresses(w io.Writer, all []running.Process) {
	own, _ := addresses.Read() // if the addresses cannot be read, there is no warning
	host := addresses.Host{Addresses: own, Processes: all}

	for i, p := range all {
		if slices.ContainsFunc(all[:i], p.SameNode) {
			continue
		}
		if loss := lossOf(host, p); loss != nil {
			fmt.Fprintln(w, "warning: "+loss.String())
		}
	}
}

// lossOf describes the address that a process uses and this machine no longer has, or returns nil.
func lossOf(host addresses.Host, p running.Process) *addresses.Loss {
	if p.Agent == 0 {
		return host.LossOfServer(p)
	}
	if p.Dir == "" { // the process started on a full disk, and recorded no directory
		return nil
	}

	m, err := coordination.ReadMachine(p.Dir)
	if m == nil || err != nil {
		return nil
	}
	return host.LossOfNode(addresses.NodeOf(*m))
}

// StopCommand returns the command "jubatus stop".
func StopCommand() *cli.Command {
	return command.New(command.Spec{
		Name: "stop", Usage: `stop a "jubatus serve" or "jubatus up", and wait until it has ended`,
		UsageText: "jubatus stop [OPTION...] [PORT|ADDRESS:PORT]",
		Description: `Without a port, it stops the only one that "jubatus status" lists. All data is kept.
If "jubatus up" was killed, its port stands for the servers that it has left.`,
		Flags: []cli.Flag{&cli.DurationFlag{Name: "wait", Value: 5 * time.Minute, Usage: "how long to wait"}},
		Args:  "[ADDR]",
		Run:   stopChosen,
	})
}

func stopChosen(c *cli.Context, args []string) error {
	all, err := running.List()
	if err != nil {
		return err
	}
	chosen, err := choose(all, args)
	if err != nil {
		return err
	}
	// The processes stop one at a time, because each server needs the etcd member that one of them hosts.
	for _, p := range chosen {
		if err := p.Stop(c.Duration("wait")); err != nil {
			return err
		}
		fmt.Fprintf(c.App.Writer, "stopped %s on port %d\n", title(p), p.Port)
	}
	return nil
}

// table returns the processes for users, without a final newline.
func table(all []running.Process) string {
	if len(all) == 0 {
		return nothing
	}
	rows := [][]string{{"PORT", "ADDRESS", "PID", "COMMAND", "DIRECTORY"}}
	for _, p := range all {
		started := cmp.Or(p.Command, "-")
		if p.Agent != 0 {
			started = fmt.Sprintf("up --port %d", p.Agent)
		}
		if p.Server {
			started = title(p) + ", left by " + started
		}
		rows = append(rows, []string{strconv.Itoa(p.Port), cmp.Or(p.Address, "-"), strconv.Itoa(p.PID), started, cmp.Or(p.Dir, "-")})
	}
	var b strings.Builder
	_ = display.Table(&b, rows) // a Builder never fails
	return strings.TrimSuffix(b.String(), "\n")
}

// title describes a process for use in a sentence.
func title(p running.Process) string {
	if p.Server {
		return "the server of " + activity.Visible(cmp.Or(p.Command, "a model"), 200)
	}
	return strings.TrimSpace("jubatus " + p.Command)
}

// choose returns the process with the port or address in args, or the only one if args is empty. For an agent that
// was killed, it returns the servers that the agent left running.
func choose(all []running.Process, args []string) ([]running.Process, error) {
	found := all
	if len(args) > 0 {
		found = slices.DeleteFunc(slices.Clone(all), func(p running.Process) bool {
			return !at(p, args[0], p.Port) && !at(p, args[0], p.Agent) && !at(p, args[0], p.Gateway)
		})
	}
	switch {
	case len(all) == 0:
		return nil, errors.New(nothing)
	case len(found) == 0:
		return nil, fmt.Errorf("none of these has the port %.100q:\n%s", args[0], table(all))
	case slices.ContainsFunc(found[1:], func(p running.Process) bool { return !p.Server || !p.SameNode(found[0]) }):
		return nil, fmt.Errorf("several are running; choose one by its PORT, ADDRESS:PORT, or the number after --port:\n%s", table(found))
	}
	return found, nil
}

// at reports whether an argument names a port of a process.
func at(p running.Process, arg string, port int) bool {
	addr, err := connect.Address(arg)
	number := strconv.Itoa(port)
	return err == nil && port != 0 && (addr == net.JoinHostPort("localhost", number) || addr == net.JoinHostPort(p.Address, number))
}
