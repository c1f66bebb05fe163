package programs

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/admission"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/folders"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/visor"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// Up is what "jubatus up" adds to an agent.
type Up struct {
	Settings Settings // the agent's settings
	StateDir string   // the agent's state directory

	Voters       int           // how many voters the ensemble aims for at first
	ReplaceAfter time.Duration // how long a member is down before another machine replaces it
	Lifetime     time.Duration // how long the certificates of nodes are valid

	Secret  string    // if not empty, any machine that knows it can join
	Gateway int       // the gateway's port; 0 for none
	Joined  time.Time // when the machine became a part of the cluster
	New     bool      // whether it has joined another machine's cluster, and has never had a member of etcd
	Models  string    // the directory in which the servers of wanted models save files
	Sources wanted.Files

	ServerOptions []string // the options that all servers get
	MaxServers    int      // the limit on this machine's servers; 0 for the default
	ListedPort    int      // the port under which "jubatus status" lists the machine

	// Members is called when the members of the ensemble may have changed.
	Members func(slots []string) error

	// Guide returns what the user should know when the agent is connected to its cluster. gateway is the reason why
	// the gateway does not run, or nil.
	Guide func(ctx context.Context, c coord.Coordinator, gateway error) string

	gate        admission.Gate
	waiting     string                            // the last reason that was printed
	coordinator atomic.Pointer[coord.Coordinator] // nil until the agent is connected

	// The web pages of all models share these observations.
	observer diagnosis.Observer
	warnings diagnosis.Shared[[]activity.Risk]
	ensemble diagnosis.Shared[*activity.Ensemble]
}

// AgentSettings returns the default settings of an agent.
func AgentSettings() Settings { return Visor{}.declare().Settings }

// Run runs the agent, and returns its exit code.
func (u *Up) Run(stdout, stderr io.Writer) int {
	r := Visor{Called: "jubatus up", Stdout: stdout, Stderr: stderr}.declare()
	r.Settings = u.Settings
	r.stateDir = u.StateDir
	r.up = u
	r.listed = r.describe
	return r.start(r.check, r.main)
}

// ServerOptions returns the command line for all servers of the machine. memory is the value of
// --server_memory, or empty. given has the values of servers' own options, which it validates.
func ServerOptions(memory string, given map[string]string) ([]string, error) {
	options := serverLimits(int64(procinfo.MemoryLimit()), os.Getenv("GOMEMLIMIT") != "")
	if memory != "" {
		size, err := parseSize(memory)
		if err != nil {
			return nil, fmt.Errorf("--server_memory %w", err)
		}
		options = limitsWithin(size)
	}
	declared := Server{}.declare().options
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if given[name] == "" {
			continue
		}
		if err := declared.Default(name, given[name]); err != nil {
			return nil, err
		}
		options = append(options, "--"+name, given[name])
	}
	return options, nil
}

// describe returns the process of "jubatus up" for "jubatus status".
func (r *agent) describe() running.Process {
	return running.Process{Port: r.up.ListedPort, Agent: r.Port, Address: r.addr, Command: "up", Dir: r.machineDir()}
}

// machineDir returns the --dir of "jubatus up".
func (r *agent) machineDir() string { return filepath.Dir(r.stateDir) }

// extend adds the management of certificates, the wanted models and the gateway to the agent.
func (r *agent) extend(o *visor.Options) {
	self := coord.Identity{Host: r.addr, Port: r.Port}
	service := enroll.New(enroll.Options{
		Certs: r.certs,
		Self:  self,
		Hosts: r.http().Hosts, Secret: r.up.Secret,
		Slot: r.Coordination.Slot, Keys: []string{etcd.MembersKey, etcd.LearnerKey},
		Members:  r.up.Members,
		Lifetime: r.up.Lifetime,
		Log:      r.logger,
	})
	machine, network := r.certs.Certificate().Subject.CommonName, fleet.Network{Certs: r.certs}
	probes := make(wanted.DiskProbes)
	histories := &history.Agent{
		Machine: machine, Store: versionsIn(r.Coordination.Dir), Sources: r.up.Sources,
		Network: network, Probes: probes, Log: r.logger,
	}
	o.Roles, o.Handle = enroll.Roles, func(s *rpc.Server) {
		service.Handle(s)
		fleet.Handle(s, r.up.Sources)
		fleet.HandleProbe(s, probes)
		network.HandleCallBacks(s)
		histories.Handle(s)
	}
	r.up.gate.Removed = func() bool { return r.certs.Revoked(machine) }
	reachable, confirm := r.awaitingDNS()
	first := r.up.Gateway > 0 && !r.hasRoutes()
	// Machines with a secret start together, while their names may not resolve yet.
	invited := r.up.Secret == "" && !r.hasRoutes()
	started := make(chan error, 1)
	awaitGateway := r.withGateway(o, started)
	o.Connected = func(ctx context.Context, c coord.Coordinator) {
		defer awaitGateway()
		r.up.coordinator.Store(&c)
		service.Connect(c) // connects before the guide is printed, so that its commands work
		var parts sync.WaitGroup
		defer parts.Wait()
		parts.Go(func() { service.Run(ctx, c) })
		parts.Go(func() { confirm(ctx, c) })
		parts.Go(func() { diagnosis.WatchFiles(ctx, c, self, activity.OwnVitals) })
		r.up.gate.SetJoining(first)
		err := <-started
		if first && err == nil {
			r.awaitJoined(ctx, c)
		}
		r.up.gate.SetJoining(false)

		warnings := ""
		if invited {
			warnings = r.checkFirewalls(ctx, c, self)
		}
		if ctx.Err() == nil {
			r.report(serving, r.up.Guide(ctx, c, err)+warnings)
		}
	}
	models := folders.Models{Saves: r.up.Models, Base: r.Coordination.Dir, Log: r.logger}
	models.AdoptShared()
	o.Wanted = &wanted.Reconciler{
		Machine: wanted.Machine{
			Name: machine, Agent: self.Addr(), MaxServers: r.up.MaxServers,
			Joined: r.up.Joined, Release: version.Program, Slot: r.Coordination.Slot,
		},
		Authority: r.certs.Cluster(), Removed: r.certs.Revoked, ReplaceAfter: r.up.ReplaceAfter, Log: r.logger,
		Erase: models.Erase, Saves: models,
		Disks: func(typ, name string) []string { return fleet.Disks(folders.States(r.Coordination.Dir, typ, name)) },
		Files: r.up.Sources, Ensemble: fleet.Ensemble{Certs: r.certs}, History: histories,
		Transfer: &fleet.Transfer{Network: network, AdvanceIDs: fleet.Ensemble{Certs: r.certs}.AdvanceIDs},
		Gateway:  &r.up.gate, Reachable: reachable, Probes: probes,
		DataDir: r.up.Models, Options: r.up.ServerOptions,
	}
	o.Gateway = r.up.Gateway
	o.Registered = nil
	o.Resume = true
}

// conditions returns why wanted models are not ready, for the overview.
func (p *process) conditions(ctx context.Context, of activity.Cluster) []activity.Condition {
	if c := p.up.coordinator.Load(); c != nil {
		return p.up.observer.Conditions(ctx, *c, fleet.Network{Certs: p.certs}, of)
	}
	return nil
}

// ensemble returns the state of the coordination service, for the overview.
func (p *process) ensemble(ctx context.Context) *activity.Ensemble {
	e, _ := p.up.ensemble.Get(ctx, func(ctx context.Context) (*activity.Ensemble, error) { // fails only if the page was closed
		return p.location.Ensemble(ctx), nil
	})
	return e
}

// report reports the state of the process to the one that started it as a daemon, or
// to the user of "jubatus up".
func (p *process) report(o outcome, text string) {
	if o != failed {
		NotifyStarted()
	}
	if p.up == nil || p.starter != nil {
		p.starter.report(o, text)
		return
	}
	switch {
	case o == serving:
		fmt.Fprint(p.stdout, text)
	case o == failed:
		fmt.Fprintln(p.stderr, "jubatus up: "+strings.TrimSpace(text))
	case text != p.up.waiting:
		p.up.waiting = text
		fmt.Fprintln(p.stderr, "waiting: "+text)
	}
}

// NotifyStarted ends "systemctl start", if this process runs in a unit of the type notify. As with --daemon, a process
// that waits for other machines counts as started, so that they can be started one after another.
func NotifyStarted() {
	_, _ = systemd.SdNotify(false, systemd.SdNotifyReady) // after an error, systemd reports a timeout
}

// Background runs "jubatus" with these arguments, which must contain no relative paths,
// in the background. It waits until the process is ready, and prints what it reports. port is
// one by which "jubatus stop" finds it.
func Background(ctx context.Context, args []string, port int, stdout, stderr io.Writer) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	r, err := detach(ctx, "jubatus", args, nil)
	switch {
	case err != nil:
		return err
	case r.Outcome == failed:
		return fmt.Errorf("%s", strings.TrimSpace(r.Reason))
	case r.Outcome == waiting:
		fmt.Fprintf(stderr, "not ready yet, continues in the background: %s\n", r.Reason)
	default:
		fmt.Fprint(stdout, r.Reason)
	}
	fmt.Fprint(stdout, stopHint(r.pid, port))
	return nil
}
