package addresses

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// Loss says that a machine no longer has an address that it uses, and what to do about that.
type Loss struct {
	What     string
	Advice   string
	Commands []string // the commands that carry out the advice, if there are any
}

// Remedy returns the advice, and then each command on a line of its own.
func (l *Loss) Remedy() string {
	return strings.Join(append([]string{l.Advice}, l.Commands...), "\n        ")
}

// String returns the lines for a terminal, without a final newline.
func (l *Loss) String() string { return activity.VisibleLines(l.What+"\n    "+l.Remedy(), 10000) }

// Host is the present state of a machine.
type Host struct {
	Addresses List
	Processes []running.Process // this user's running processes
}

// ThisHost returns the state of this machine. What cannot be read is empty, so that no loss is reported.
func ThisHost() Host {
	addresses, _ := Read()
	processes, _ := running.List()
	return Host{addresses, processes}
}

// Node is what the directory of a "jubatus up" records.
type Node struct {
	coordination.Machine
	Options map[string]string // the options of its last start
	Service bool              // whether it is the system service, which systemd runs
}

// NodeOf returns the node of a machine's description.
func NodeOf(m coordination.Machine) Node {
	if m.Dir == coordination.MachineDir() {
		if target, _ := os.Readlink(m.Dir); filepath.IsAbs(target) {
			m.Dir = target // the --dir that it was started with
		}
	}
	options, _ := m.Options() // the options only complete the advice, so errors are ignored
	return Node{m, options, m.IsService()}
}

// Runs reports whether a process of a node is running.
func (h Host) Runs(n Node) bool { return slices.ContainsFunc(h.Processes, n.owns) }

func (n Node) owns(p running.Process) bool {
	return p.SameNode(running.Process{Agent: n.Port, Address: n.Address, Dir: n.Dir})
}

// LossOfNode returns the loss of a node's address, or nil. A host name or a translated address cannot be lost.
func (h Host) LossOfNode(n Node) *Loss {
	next, err := h.Addresses.Choose()
	if err != nil || n.Advertised || !h.Addresses.Lacks(n.Address) {
		return nil
	}

	loss := &Loss{What: lost(n.Address, "jubatus up", next)}
	alone := len(n.Members) == 0
	switch {
	case !alone && !next.Reachable(): // the node would get an address that the other machines cannot reach
		loss.Advice = "connect it to the network of the cluster's other machines, and check again"
		return loss
	case alone:
		loss.Advice = fmt.Sprintf("get that address back, or restart at %s, which keeps all data:", next.IP())
	default:
		loss.Advice = fmt.Sprintf("get that address back, or restart at %s if the other machines reach that. "+
			"If they have moved, too, add --cluster with the addresses of all:", next.IP())
	}

	if n.Service {
		loss.Commands = []string{"sudo systemctl restart jubatus"}
		return loss
	}
	if i := slices.IndexFunc(h.Processes, n.owns); i >= 0 {
		loss.Commands = append(loss.Commands, h.stopCommand(h.Processes[i]))
	}
	loss.Commands = append(loss.Commands, n.upCommand())
	return loss
}

// LossOfServer returns the loss of the address on which a "jubatus serve" listens, or nil.
func (h Host) LossOfServer(p running.Process) *Loss {
	next, err := h.Addresses.Choose()
	if err != nil || !h.Addresses.Lacks(p.Bind) {
		return nil
	}

	serve := slices.Concat([]string{"jubatus"}, p.Restart, []string{"--listen_addr", next.IP(), "--daemon"})
	return &Loss{
		What:     lost(p.Bind, "jubatus serve", next),
		Advice:   fmt.Sprintf("get that address back, or restart at %s:", next.IP()),
		Commands: []string{h.stopCommand(p), commandLine(serve)},
	}
}

func lost(address, user string, next Choice) string {
	what := fmt.Sprintf("this machine no longer has the address %s, which %q uses", address, user)
	if !next.Reachable() {
		return what + ". It has no connection to a network"
	}

	now := []string{next.String()}
	for _, a := range next.Others {
		now = append(now, a.String())
	}
	return what + ". It now has " + strings.Join(now, ", ")
}

// stopCommand returns the command that stops a process and the rest of its node, and nothing else.
func (h Host) stopCommand(p running.Process) string {
	port := p.Port
	if p.Server {
		port = p.Agent
	}

	if h.isShared(p, port) && p.Agent != 0 {
		port = p.Agent // two nodes at one address can have the same port for their gateways
	}
	if h.isShared(p, port) {
		return shell.Join("jubatus", "stop", net.JoinHostPort(p.Address, strconv.Itoa(port)))
	}
	return shell.Join("jubatus", "stop", strconv.Itoa(port))
}

// isShared reports whether a port also stands for a process that does not belong with p.
func (h Host) isShared(p running.Process, port int) bool {
	return slices.ContainsFunc(h.Processes, func(other running.Process) bool {
		foreign := other.PID != p.PID && !other.SameNode(p)
		return foreign && slices.Contains([]int{other.Port, other.Agent, other.Gateway}, port)
	})
}

// upCommand returns the command that starts a node in the background, with the options of its last start.
func (n Node) upCommand() string {
	words := []string{"jubatus", "up", "--daemon"}
	if n.Dir != coordination.MachineDir() {
		words = append(words, "--dir", n.Dir)
	}

	for _, name := range slices.Sorted(maps.Keys(n.Options)) {
		value := n.Options[name]
		logsToTerminal := name == "log_file" && value == "-" // a daemon has no terminal
		if value != "" && !logsToTerminal {
			words = append(words, "--"+name+"="+value)
		}
	}
	return commandLine(words)
}

// commandLine is like shell.Join, but quotes only the value of an option such as --name=value.
func commandLine(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shell.Quote(word)
		if name, value, ok := strings.Cut(word, "="); ok && strings.HasPrefix(name, "--") {
			quoted[i] = shell.Quote(name) + "=" + shell.Quote(value)
		}
	}
	return strings.Join(quoted, " ")
}
