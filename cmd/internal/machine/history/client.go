package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	listLimit = 2 * time.Second // the timeout for listing an agent's versions
	// Limit is how long it may take to keep, copy or load a version.
	Limit = time.Hour
)

func call[T any](ctx context.Context, n fleet.Network, addr, method string, r versions.Request) (T, error) {
	c := n.Client(addr, Limit)
	defer c.Close()
	return versions.Call[T](ctx, c, method, r)
}

// Client calls the agents that have versions.
type Client struct {
	Coordinator coord.Coordinator
	Network     fleet.Network
}

// Keep returns a version with the present state of the named model, and adds one if necessary. The result is zero
// if the model keeps no versions, or has never learned anything.
func (c Client) Keep(ctx context.Context, name string, r versions.Request) (v activity.Version, err error) {
	m, err := read(ctx, c.Coordinator, func(m Model) bool { return m.Name == name })
	if errors.Is(err, errNone) || err == nil && !m.Versions.Keeps() {
		return v, nil
	}
	if err != nil {
		return v, err
	}
	r.ID, err = m.Versions.ID, errors.New("no machine with a server of the model is running")
	holders := m.holders()
	for i, holder := range holders { // the owner first
		replaceable := i+1 < len(holders) && !holders[i+1].Degraded
		if v, err = c.keepOn(ctx, holder, replaceable, r); err == nil || errors.As(err, new(*rpc.RemoteError)) {
			break
		}
	}
	return v, err
}

// keepOn asks an agent for a version, and waits for as long as the agent answers other calls. If replaceable is set,
// the wait also ends when its machine turns out to be degraded, because an agent whose disk hangs still answers.
func (c Client) keepOn(ctx context.Context, holder wanted.Machine, replaceable bool, r versions.Request) (activity.Version, error) {
	agent := holder.Agent
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer wait.Go(ctx, func(ctx context.Context) {
		for err := error(nil); err == nil && wait.Sleep(ctx, listLimit); {
			limited, done := context.WithTimeout(ctx, fleet.RequestLimit)
			_, err = call[versions.Listing](limited, c.Network, agent, versions.MethodList, versions.Request{ID: r.ID})
			done()
			if replaceable && c.degraded(ctx, holder.Name) {
				break
			}
		}
		cancel()
	})()
	return call[activity.Version](ctx, c.Network, agent, versions.MethodKeep, r)
}

// degraded reports whether a machine is known to be degraded.
func (c Client) degraded(ctx context.Context, machine string) bool {
	ctx, cancel := context.WithTimeout(ctx, fleet.RequestLimit)
	defer cancel()
	all, _ := wanted.MachinesByHealth(ctx, c.Coordinator) // after an error, no machine counts as degraded
	return slices.ContainsFunc(all, func(m wanted.Machine) bool { return m.Name == machine && m.Degraded })
}

// KeepCluster is Keep for a server. It does nothing unless its cluster has the current model of a name.
func (c Client) KeepCluster(ctx context.Context, typ, cluster string, r versions.Request) error {
	record, err := wanted.Read(ctx, c.Coordinator)
	if err == nil && record.Has(typ, cluster) && record.Models[cluster].Versions.Keeps() {
		_, err = c.Keep(ctx, wanted.Base(cluster), r)
	}
	return err
}

// Found is what the connected machines have of a model's versions.
type Found struct {
	Model
	listings map[string]versions.Listing // each machine's list of versions, by machine name
	err      error                       // the errors of the model's machines that have not answered
}

// Find asks for the versions of the named model. It fails if no machine of the model answers.
func (c Client) Find(ctx context.Context, name string) (Found, error) {
	m, err := read(ctx, c.Coordinator, func(m Model) bool { return m.Name == name })
	if errors.Is(err, errNone) {
		return Found{}, nil
	} else if err != nil {
		return Found{}, err
	}
	now, err := m.store(c.Coordinator).Read(ctx)
	if err != nil {
		return Found{}, err
	}
	m.Lineage = m.Traced(now.Epoch, time.Now()) // the owner may not have noticed a replacement yet
	f := c.list(ctx, m)
	if len(f.all()) == 0 && m.Versions.Last > 0 && !slices.ContainsFunc(m.holders(), func(x wanted.Machine) bool { _, ok := f.listings[x.Name]; return ok }) {
		return f, errors.Join(fmt.Errorf("no machine with the versions of %s answers; see jubatus model list", name), f.err)
	}
	return f, nil
}

// list asks all machines, because those that have had a server may not have handed over their versions yet.
func (c Client) list(ctx context.Context, m Model) Found {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	f := Found{Model: m, listings: map[string]versions.Listing{}}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, machine := range m.connected {
		calls.Go(func() {
			l, err := call[versions.Listing](ctx, c.Network, machine.Agent, versions.MethodList, versions.Request{ID: m.Versions.ID})
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				f.listings[machine.Name] = l
			} else if m.Machines[machine.Name] > 0 || !slices.Contains(m.staying, machine) {
				f.err = errors.Join(f.err, fmt.Errorf("the machine %s: %w", machine.Name, err))
			}
		})
	}
	calls.Wait()
	return f
}

// all returns the versions in ascending order.
func (f Found) all() (all []versions.Entry) {
	for _, l := range f.listings {
		all = versions.Merge(all, l.Entries)
	}
	return all
}

// Entries is like all, but leaves out a version whose only copy is still being copied to other machines.
func (f Found) Entries() (all []versions.Entry) {
	for _, l := range f.listings {
		if n := len(l.Entries); l.Spreading && n > 0 && l.Entries[n-1].Number >= f.Versions.Last {
			l.Entries = l.Entries[:n-1]
		}
		all = versions.Merge(all, l.Entries)
	}
	if !f.Versions.Keeps() { // the remaining versions are being deleted
		return nil
	}
	return all
}

// Shortfalls says for each machine of the model why it does not keep the versions that the policy demands.
func (f Found) Shortfalls() (all []string) {
	size := versions.LastSize(f.all())
	for _, machine := range f.holders() {
		if text := f.listings[machine.Name].Shortfall(size); text != "" && f.Versions.Keeps() {
			all = append(all, "on the machine "+machine.Name+", "+text)
		}
	}
	return all
}

// Problems returns the shortfalls of all models.
func (c Client) Problems(ctx context.Context) (problems []ensemble.Problem, err error) {
	r, err := wanted.Read(ctx, c.Coordinator)
	if err != nil {
		return nil, err
	}
	machines, err := wanted.MachinesByHealth(ctx, c.Coordinator)
	if err != nil {
		return nil, err
	}
	models := slices.SortedFunc(maps.Values(modelsWithVersions(r, machines)), func(a, b Model) int { return cmp.Compare(a.Name, b.Name) })
	listings := make([][]versions.Listing, len(machines))
	var calls sync.WaitGroup
	for i, machine := range machines {
		calls.Go(func() { listings[i] = c.listAll(ctx, machine, models) })
	}
	calls.Wait()

	for i, m := range models {
		f := Found{Model: m, listings: map[string]versions.Listing{}}
		for j, machine := range machines {
			if i < len(listings[j]) {
				f.listings[machine.Name] = listings[j][i]
			}
		}
		for _, text := range f.Shortfalls() {
			problems = append(problems, ensemble.Problem{
				What: fmt.Sprintf("%s/%s should keep %s, but %s", f.Type, f.Name, f.Versions.Policy, text),
				Do:   "remove the cause, or keep fewer versions: jubatus model update " + shell.Quote(f.Name) + " --keep_for TIME",
			})
		}
	}
	return problems, nil
}

// listAll returns what a machine has of the versions of some models, up to the first call that fails. It uses one
// connection, because a TLS handshake for each of hundreds of models would stall the agent.
func (c Client) listAll(ctx context.Context, machine wanted.Machine, models []Model) (all []versions.Listing) {
	agent := c.Network.Client(machine.Agent, listLimit)
	defer agent.Close()
	for _, m := range models {
		l, err := versions.Call[versions.Listing](ctx, agent, versions.MethodList, versions.Request{ID: m.Versions.ID})
		if err != nil {
			break
		}
		all = append(all, l)
	}
	return all
}

// try calls do for each machine that has the version, until a call succeeds.
func (f Found) try(among []wanted.Machine, number uint64, do func(wanted.Machine) error) (err error) {
	for _, m := range among {
		if _, has := versions.Find(f.listings[m.Name].Entries, number); !has {
			continue
		}
		failed := do(m)
		if failed == nil {
			return nil
		}
		err = errors.Join(err, fmt.Errorf("the machine %s: %w", m.Name, failed))
	}
	if err == nil {
		err = fmt.Errorf("version %d is only on a machine that is being removed: try again when it has moved", number)
	}
	return err
}

// Download writes the backup of a version to a path. It skips damaged copies.
func (c Client) Download(ctx context.Context, f Found, v activity.Version, path string) error {
	return f.try(f.connected, v.Number, func(m wanted.Machine) error {
		from := c.Network.Client(m.Agent, fleet.RequestLimit)
		defer from.Close()
		if err := versions.Download(ctx, from, f.Versions.ID, v, path); err != nil {
			return err
		}
		return verify(path)
	})
}

// verify returns an error if the file of a version is damaged.
func verify(path string) error {
	archive, err := backup.Open(path)
	if err != nil {
		return err
	}
	return archive.Close()
}

// Stage returns a source that rolls a model back to a version.
func (c Client) Stage(ctx context.Context, f Found, number uint64) (source *wanted.Source, err error) {
	err = f.try(f.staying, number, func(m wanted.Machine) error {
		file, err := call[string](ctx, c.Network, m.Agent, methodStage, versions.Request{ID: f.Versions.ID, Number: number})
		source = &wanted.Source{File: file, Machine: m.Name, Version: number}
		return err
	})
	return source, err
}
