package diagnosis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	// awaitPeriod is the minimum time between two polls.
	awaitPeriod = 100 * time.Millisecond
	// reportPeriod is how often a command that waits says why, and looks for servers that do not start.
	reportPeriod = 5 * time.Second
)

// ErrDeleted is the error for a model that no longer exists.
var ErrDeleted = errors.New("the model has been deleted meanwhile")

// ErrContinues is appended to the error of a command that stops waiting for its change.
var ErrContinues = errors.New("The change continues; see jubatus model list and jubatus cluster check") //nolint:staticcheck,revive // it follows a full stop

// Waiter waits until agents have made a change that a command has recorded.
type Waiter struct {
	Coordinator coord.Coordinator
	Network     fleet.Network
	Progress    io.Writer // gets a line whenever the reason for waiting changes
	Warnings    io.Writer
}

// Until calls look until it returns an error or an empty state, or until ctx ends. It prints the state
// periodically, and sets thorough for the call of look before each such report.
//
// It calls look again when the wanted models change. Gateways follow such a change a moment later, which no watch
// shows, so it also polls with exponential backoff.
func (w Waiter) Until(ctx context.Context, subject string, look func(thorough bool) (state string, err error)) error {
	return w.until(ctx, subject, new(backup.Cluster), look)
}

// until is like Until, but also calls look when the servers of a cluster change. look sets *cluster once it knows the cluster.
func (w Waiter) until(ctx context.Context, subject string, cluster *backup.Cluster, look func(thorough bool) (string, error)) error {
	watches := coord.NewWatches(ctx, w.Coordinator)
	defer watches.Close()
	pauses := wait.Backoff{First: awaitPeriod, Last: reportPeriod}

	state, reported := "the coordination service does not answer", ""
	for report := time.Now().Add(reportPeriod); ctx.Err() == nil; {
		thorough := !time.Now().Before(report)
		now, err := look(thorough)
		if err != nil || now == "" {
			return err
		}
		if ctx.Err() == nil {
			state = activity.Visible(now, 1000)
		}
		if thorough && ctx.Err() == nil {
			report = time.Now().Add(reportPeriod)
			if state != reported {
				reported = state
				fmt.Fprintln(w.Progress, state)
			}
		}

		watches.Add(wanted.Path)
		if typ, name := cluster.Type, cluster.Name; name != "" {
			watches.Add(coord.NodesPath(typ, name), coord.ActivesPath(typ, name), coord.LowWaterMarkPath(typ, name))
		}
		wait.Sleep(ctx, awaitPeriod)
		rest := min(pauses.Next()-awaitPeriod, time.Until(report))
		if wait.Woken(watches.Changed) || wait.Within(ctx, watches.Changed, rest) {
			pauses.Reset()
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return fmt.Errorf("interrupted. %w", ErrContinues)
	}
	return fmt.Errorf("%s: %s. %w", subject, state, ErrContinues)
}

// Load waits until m's source is loaded. It returns the number of servers, and the source as it is recorded then.
func (w Waiter) Load(ctx context.Context, name string, m wanted.Model) (servers int, loaded wanted.Source, err error) {
	obstacle := "" // Only the agents know why a server does not start, and only a thorough look asks them.
	warned := false
	var cluster backup.Cluster
	err = w.until(ctx, name+" is not loaded yet", &cluster, func(thorough bool) (string, error) {
		var network Network
		if thorough {
			network = w.Network
		}
		all, err := Observe(ctx, w.Coordinator, network, name)
		if err != nil {
			return err.Error(), nil
		}
		if all = only(all, m.ID); len(all) == 0 || all[0].Model.Deleted {
			return "", ErrDeleted
		}
		cluster = all[0].Cluster

		switch now := all[0].Model; {
		case now.Source != nil && now.Source.File == m.Source.File:
			if thorough {
				var lasting bool
				obstacle, lasting = all[0].obstacle()
				if lasting && !warned {
					warned = true
					fmt.Fprintln(w.Warnings, "warning: "+name+" is not replaced while "+activity.Visible(obstacle, 1000))
				}
			}
			state, _ := all[0].Pending()
			return all[0].explain(cmp.Or(obstacle, state)), nil
		case now.Loaded == nil || now.Loaded.File != m.Source.File:
			return "", errors.New("another command has replaced the model meanwhile")
		case now.Loaded.Error != "":
			return "", errors.New(now.Loaded.Error)
		}
		servers, loaded = len(all[0].registered), *all[0].Model.Loaded
		return "", nil
	})
	return servers, loaded, err
}

// obstacle names a server for which the model's source waits, or returns "". lasting is set if a user must remove the cause.
func (o Observation) obstacle() (what string, lasting bool) {
	// Unless the present servers load the source, they start again without their models.
	s := o.Model.Source
	needsServers := s.Replace && !s.Broken

	if f := o.Failure(); f != nil {
		return notStarting(f), needsServers
	}
	if blocked, _ := o.blocked(); blocked != "" {
		return blocked, true
	}
	if starting := o.unregistered(o.children); len(starting) > 0 {
		return "waiting for the server at " + starting[0], false
	}
	return "", false
}

// Model waits until the given model has the servers that are wanted. If check is not nil, an error from it ends
// the wait. Model also reports if these servers then refuse some calls.
func (w Waiter) Model(ctx context.Context, name, id string, check func(Observation) error) error {
	blocked := "" // why a server cannot start; only a thorough poll finds that out
	var cluster backup.Cluster
	return w.until(ctx, "the change of "+name+" is not complete yet", &cluster, func(thorough bool) (string, error) {
		var network Network
		if thorough {
			network = w.Network
		}
		all, err := Observe(ctx, w.Coordinator, network, name)
		if err != nil {
			return err.Error(), nil
		}
		if all = only(all, id); len(all) == 0 {
			return "", ErrDeleted
		}
		o := all[0]
		cluster = o.Cluster
		if thorough {
			blocked, _ = o.blocked()
		}
		if check != nil {
			if err := check(o); err != nil {
				return "", err
			}
		}
		fallback := o.Model.Fallback
		if f := o.Failure(); f != nil && !o.Model.Paused() && (fallback == nil || !fallback.Keeps && len(o.actives) > 0) {
			return "", fmt.Errorf("the server %s does not start, and is tried again every minute: %s\n%s", f.ID, f.Error, f.Output)
		}
		if state, do := o.unfinished(); o.Model.Deleted {
			return o.explain(state), nil
		} else if state != "" {
			state = o.explain(fmt.Sprintf("%s (%d of %d active)", cmp.Or(blocked, state), len(o.actives), o.Model.Servers))
			if absent := o.absent(); len(absent) > 0 && do == startOrRemove(absent[0]) {
				state += "; " + do
			}
			return state, nil
		}
		// A surplus server that has exited without leaving is started again, and the last one refuses updates until then.
		if o.Model.Servers == 1 && len(o.away()) > 0 && o.needsSecondMachine() {
			return o.State(), nil
		}
		if err := w.answers(ctx, o); err != nil {
			return o.explain(err.Error()), nil
		}
		ask(ctx, w.Network, all[:1], nil)
		if o.State() != Ready {
			fmt.Fprintln(w.Warnings, "warning: "+activity.Visible(o.State(), 1000))
		}
		for _, fault := range o.faults() {
			fmt.Fprintln(w.Warnings, "warning: "+activity.Visible(fault.What, 1000))
		}
		return "", nil
	})
}

// answers returns an error if a gateway answers a call for the model with an error. Unreachable gateways do not count.
func (w Waiter) answers(ctx context.Context, o Observation) error {
	if o.Model.Challenger {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	gateways, err := coord.FetchNodes(ctx, w.Coordinator, coord.ProxiesPath(activity.Gateway))
	for _, id := range gateways {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		_, err := w.Network.Call(ctx, id.Addr(), "get_status", o.Cluster.Type+"/"+o.Name)
		cancel()
		if errors.As(err, new(*rpc.RemoteError)) {
			return fmt.Errorf("%s: %w", id.Addr(), err)
		}
	}
	return err
}
