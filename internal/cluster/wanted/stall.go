package wanted

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/health"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// An agent records each change of its servers on its disk. If that hangs, the agent keeps its session, but executes
// no step. It then publishes a report, so that no other machine and no command waits for it.

const (
	// slowRound is how long a round may take before the keeper probes its disk.
	slowRound = time.Second
	// hungProbe is how long that probe may take. Servers have the same limit.
	hungProbe = 3 * time.Second
)

// watchDisk probes the disk whenever slow receives, and keeps a report while a probe hangs.
func (k *Keeper) watchDisk(ctx context.Context, presence *coord.Presence, slow <-chan struct{}) {
	host, port, _ := net.SplitHostPort(k.Machine.Agent) // readers ignore a report with an invalid name
	path := health.Path + "/" + host + "_" + port
	report := health.Report{Machine: k.Machine.Name, Disk: health.Hung}

	wait.Each(ctx, slow, func() {
		reported := make(chan struct{})
		hung := time.AfterFunc(hungProbe, func() {
			defer close(reported)
			presence.Keep(path, report.Text())
		})
		_ = files.Probe(filepath.Dir(string(k.Files))) // only its duration matters

		if !hung.Stop() {
			<-reported
			presence.Drop(path)
			k.Log.Warn("writes to this machine's disk have hung, so the cluster has not waited for its servers meanwhile")
		}
	})
}
