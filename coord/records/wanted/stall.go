package wanted

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// An agent writes each start and stop of a server to its disk. If the disk hangs, the agent keeps its session, but can
// start and stop nothing. The machine then publishes a health report, so that other machines and commands do not wait
// for it.

const (
	// slowRoundThreshold is how long a round of reconciling may take before the reconciler probes its disk.
	slowRoundThreshold = time.Second
	// HungProbe is how long a probe may take before the disk counts as hung. Servers have the same limit.
	HungProbe = 3 * time.Second
)

// DiskProbes carries requests to probe the disk to a machine's Reconciler. Each request is a channel, which is closed
// when its probe has ended. DiskProbes must be unbuffered.
type DiskProbes chan chan struct{}

// Begin begins a probe, unless one is in progress.
func (p DiskProbes) Begin() {
	select {
	case p <- make(chan struct{}):
	default:
	}
}

// Await begins a probe, and waits until the probe has ended or ctx is done.
func (p DiskProbes) Await(ctx context.Context) {
	ended := make(chan struct{})
	select {
	case p <- ended:
		wait.For(ctx, ended)
	case <-ctx.Done():
	}
}

// serveDiskProbeRequests probes the disk once for each request, until ctx is done.
func (rec *Reconciler) serveDiskProbeRequests(ctx context.Context, presence *coord.Presence, requests DiskProbes) {
	for {
		select {
		case <-ctx.Done():
			return
		case ended := <-requests:
			rec.probeDiskAndReportHang(presence)
			close(ended)
		}
	}
}

// probeDiskAndReportHang writes a file to the disk, and publishes a health report for as long as that write hangs.
func (rec *Reconciler) probeDiskAndReportHang(presence *coord.Presence) {
	// Name the report's node HOST_PORT, like that of a server, because readers ignore other names.
	host, port, _ := net.SplitHostPort(rec.Machine.Agent)
	path := health.Path + "/" + host + "_" + port
	report := health.Report{Machine: rec.Machine.Name, Disk: health.Hung}

	reported := make(chan struct{})
	hung := time.AfterFunc(HungProbe, func() {
		defer close(reported)
		presence.Keep(path, report.Text())
	})

	// The error is ignored, because only the duration of the write shows whether the disk hangs.
	_ = files.Probe(filepath.Dir(string(rec.Files)))

	if !hung.Stop() {
		<-reported
		presence.Drop(path)
		rec.Log.Warn("writes to this machine's disk have hung, so the cluster has not waited for its servers meanwhile")
	}
}
