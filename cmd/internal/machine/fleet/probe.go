package fleet

import (
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// An idle machine does not notice that its disk hangs. A command would then give it a file, or rows that other servers
// give up. This file has both sides of the method with which commands find such a machine first.

// methodProbe has no arguments. It returns when the machine has written to its disk, or after probeLimit.
const methodProbe = "probe_disk"

// probeLimit leaves an agent the time to report that its disk hangs.
const probeLimit = wanted.HungProbe + time.Second

// HandleProbe adds methodProbe to an agent's server.
func HandleProbe(s *rpc.Server, probes wanted.DiskProbes) {
	s.HandleUnbounded(methodProbe, func(ctx context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, probeLimit)
		defer cancel()
		probes.Await(ctx)
		return mpack.AppendNil(out), nil
	})
}

// ProbedMachines is like wanted.MachinesByHealth, but first lets the machines that seem healthy probe their disks.
func (n Network) ProbedMachines(ctx context.Context, c coord.Coordinator) ([]wanted.Machine, error) {
	machines, err := wanted.MachinesByHealth(ctx, c)
	if err != nil || len(machines) < 2 {
		return machines, err
	}

	probing, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	var calls sync.WaitGroup
	for _, m := range machines {
		if !m.Degraded {
			calls.Go(func() { _, _ = n.Call(probing, m.Agent, methodProbe) }) // an agent that fails its probe reports that itself
		}
	}
	calls.Wait()

	return wanted.MachinesByHealth(ctx, c)
}
