package programs

import (
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
)

// listWithMachine lets "jubatus status" and "jubatus stop" find a server of "jubatus up" if its agent is killed.
func (r *server) listWithMachine() {
	m := coordination.MachineWith(r.Coordination.TLS)
	if m == nil || m.Data() != r.Coordination.Dir {
		return
	}
	r.listed = func() running.Process {
		return running.Process{
			Server: true, Port: r.Port, Agent: m.Port, Gateway: m.Gateway(),
			Address: m.Address, Command: r.typ + "/" + r.name, Dir: m.Dir,
		}
	}
}
