package diagnosis

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// probeLimit is the timeout of health.CheckMethod, and also the time in which a slow disk turns out to hang.
const probeLimit = 4 * time.Second

// Caller is the part of fleet.Network that Probe needs.
type Caller interface {
	Call(ctx context.Context, addr, method string, args ...any) ([]byte, error)
}

// Probes are the answers of the processes to Probe.
type Probes struct {
	reports  health.Reports
	readings []activity.Reading
}

// Probe makes all servers test their peers and disks, which idle ones do not do by themselves, and reads the vitals
// of all processes. It leaves out what does not answer, because Problems reports that.
func Probe(ctx context.Context, c coord.Coordinator, network Caller) (p Probes) {
	clusters, err := Observe(ctx, c, nil, "")
	if err != nil {
		return p
	}

	calls := wait.NewPacedCalls()
	var mu sync.Mutex // guards p.reports
	for _, o := range clusters {
		for _, s := range o.registered {
			calls.Go(func() {
				report, err := probeServer(ctx, network, s.Identity)
				if err != nil {
					return
				}
				report.Type = o.Cluster.Type
				report.Name = o.Cluster.Name

				mu.Lock()
				defer mu.Unlock()
				p.reports = append(p.reports, report)
			})
		}
	}

	all := processes(ctx, c, clusters)
	p.readings = make([]activity.Reading, len(all))
	for i, process := range all {
		calls.Go(func() { p.readings[i] = readVitals(ctx, network, process) })
	}
	calls.Wait()
	return p
}

// processes returns the agents, the gateways, and the proxies and running servers of some clusters.
func processes(ctx context.Context, c coord.Coordinator, clusters []Observation) (all []activity.Process) {
	kinds := map[string]string{coord.Supervisors: activity.Agent, coord.ProxiesPath(activity.Gateway): activity.Proxy}
	for _, o := range clusters {
		kinds[coord.ProxiesPath(o.Cluster.Type)] = activity.Proxy
		for _, addr := range o.addresses() {
			all = append(all, activity.Process{Addr: addr, Kind: activity.Server})
		}
	}

	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	for _, path := range slices.Sorted(maps.Keys(kinds)) {
		ids, _ := coord.FetchNodes(ctx, c, path) // Problems reports a service that does not answer
		for _, id := range ids {
			all = append(all, activity.Process{Addr: id.Addr(), Kind: kinds[path]})
		}
	}
	return all
}

// probeServer returns a new report of a server. It asks again while the disk is slow, to see whether it hangs.
func probeServer(ctx context.Context, network Caller, server coord.Identity) (health.Report, error) {
	report, err := checkHealth(ctx, network, server)

	deadline := time.Now().Add(probeLimit)
	for report.Disk == health.Slow && time.Now().Before(deadline) && wait.Sleep(ctx, pollPeriod) {
		report, err = checkHealth(ctx, network, server)
	}
	return report, err
}

// checkHealth returns an empty report for a server that lacks the method, which still shows that it runs.
func checkHealth(ctx context.Context, network Caller, server coord.Identity) (health.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()

	result, err := network.Call(ctx, server.Addr(), health.CheckMethod)
	if errors.As(err, new(*rpc.RemoteError)) {
		return health.Report{Server: server}, nil
	}
	if err != nil {
		return health.Report{}, err
	}

	r := mpack.NewReader(result)
	return health.Parse(server, mpack.Decode(&r).Raw())
}

// readVitals returns a reading without vitals if the process reports none.
func readVitals(ctx context.Context, network Caller, process activity.Process) activity.Reading {
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()

	const since = math.MaxFloat64 // a time in the future leaves out the log and the samples
	reading := activity.Reading{Process: process, Sent: activity.Seconds(time.Now())}
	result, err := network.Call(ctx, process.Addr, overview.Method, since)
	if err != nil {
		return reading
	}
	reading.Received = activity.Seconds(time.Now())

	var report activity.Report
	r := mpack.NewReader(result)
	if json.Unmarshal(mpack.Decode(&r).Raw(), &report) == nil {
		reading.Vitals = report.Vitals
	}
	return reading
}

// merge returns one report for each server. A probed report replaces the published one, unless the server has withdrawn.
func merge(published, probed health.Reports) health.Reports {
	byServer := map[coord.Identity]health.Report{}
	for _, r := range slices.Concat(published, probed) {
		if byServer[r.Server].Withdrawn == "" {
			byServer[r.Server] = r
		}
	}
	return slices.SortedFunc(maps.Values(byServer), func(a, b health.Report) int { return strings.Compare(a.Server.Addr(), b.Server.Addr()) })
}
