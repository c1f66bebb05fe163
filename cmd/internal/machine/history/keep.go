package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc"
)

// keepScheduled adds a scheduled version if the model has changed. cached is the model as this agent last saw it.
func (a *Agent) keepScheduled(ctx context.Context, c coord.Coordinator, cached Model) error {
	r := versions.Request{ID: cached.Versions.ID}

	// Checking first is cheaper: a model that learns nothing is due every minute, and keep reads the record of all models.
	if a.history(r.ID).Unchanged(ctx, &servers{Model: cached, c: c, network: a.Network, request: r}, cached.Versions.Last) {
		return nil
	}

	_, err := a.keep(ctx, c, r)
	return err
}

// keep adds a version if the model has changed, and returns the version that has its present state.
func (a *Agent) keep(ctx context.Context, c coord.Coordinator, r versions.Request) (activity.Version, error) {
	h, asked := a.history(r.ID), time.Now()
	ctx, end, err := h.Begin(ctx, r.Cause)
	if err != nil {
		return activity.Version{}, err
	}
	defer end()
	// A proxy sends clear and load to all servers, and each of them requests a version.
	if r.Epoch != nil && h.last.cause == r.Cause && (h.last.ended.After(asked) || r.Previous && h.last.epoch == *r.Epoch && h.last.Number != 0) {
		return h.last.Version, nil
	}
	m, err := read(ctx, c, withID(r.ID))
	if err != nil || !m.Versions.Keeps() {
		return activity.Version{}, err
	}
	running := &servers{Model: m, c: c, network: a.Network, request: r}
	if now, err := m.store(c).Read(ctx); err != nil || r.Epoch != nil && (*r.Epoch == now.Epoch.Number) == r.Previous {
		return activity.Version{}, err
	}
	if r.Previous {
		defer func() { h.undone.Store(time.Now().UnixNano()) }()
	}
	_ = a.Store.SetLineage(r.ID, m.Lineage) // replicate reports a failure
	if all := a.Store.List(r.ID); len(all) == 0 || all[len(all)-1].Number < m.Versions.Last {
		_ = a.fetch(ctx, c, m) // without the last version, the model counts as changed
	}
	running.numbered = h.spreading.Store
	defer h.spreading.Store(0)
	e, added, err := h.Keep(ctx, running, r)
	if added {
		a.Log.Info(fmt.Sprintf("kept version %d of the model %s", e.Number, m.Name))
		a.spread(ctx, m, e.Size)
	}
	if err == nil {
		h.last = kept{Version: e.Version, cause: r.Cause, epoch: e.State.Epoch, ended: time.Now()}
	}
	return e.Version, err
}

// Import implements wanted.History. A machine without a server of the model hands the version over afterwards.
func (a *Agent) Import(ctx context.Context, c coord.Coordinator, id string, s wanted.Source) (activity.Version, error) {
	path := a.Sources.Path(s.File)
	system, err := modelfile.Describe(path)
	if err != nil {
		return activity.Version{}, err
	}

	h := a.history(id)
	ctx, end, err := h.Begin(ctx, versions.Rollback)
	if err != nil {
		return activity.Version{}, err
	}
	defer end()
	m, err := read(ctx, c, withID(id))
	if err != nil {
		return activity.Version{}, err
	}

	running := &servers{Model: m, c: c, numbered: h.spreading.Store}
	defer h.spreading.Store(0)
	v, err := h.Import(ctx, running, versions.ModelFile{Path: path, Config: system.Config, Examples: s.Examples})
	if err == nil {
		a.Log.Info(fmt.Sprintf("kept a file as version %d of the model %s", v.Number, m.Name))
		a.spread(ctx, m, v.Size)
	}
	return v, err
}

// slowestCopy is the rate, in bytes a second, for which spread waits.
const slowestCopy = 20 << 20

// spread waits until the other machines of a model have copied its last version. A machine that fails or is
// degraded copies it later by itself.
func (a *Agent) spread(ctx context.Context, m Model, size int64) {
	ctx, cancel := context.WithTimeout(ctx, 2*listLimit+time.Duration(size/slowestCopy)*time.Second)
	defer cancel()
	var calls sync.WaitGroup
	for _, other := range m.holders() {
		if other.Name != a.Machine && !other.Degraded {
			calls.Go(func() {
				_, _ = call[bool](ctx, a.Network, other.Agent, methodReplicate, versions.Request{ID: m.Versions.ID})
			})
		}
	}
	calls.Wait()
}

// servers are the servers of one model. They implement versions.Model.
type servers struct {
	Model
	c        coord.Coordinator
	network  fleet.Network
	request  versions.Request
	numbered func(number uint64) // is called before a new version is listed
	epoch    uint64              // the epoch of the servers' reports
}

func (s *servers) report(ctx context.Context, addr string) (versions.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, fleet.RequestLimit)
	defer cancel()
	r, err := call[versions.Report](ctx, s.network, addr, versions.MethodReport, versions.Request{Previous: s.request.Previous, Epoch: s.request.Epoch})
	if err != nil {
		err = fmt.Errorf("%s: %w", addr, err)
	}
	return r, err
}

// sessionLimit is how long a server that was killed may still be registered.
const sessionLimit = 15 * time.Second

// Reports returns the servers' reports. For a command, it waits until the servers that do not answer have lost their sessions.
func (s *servers) Reports(ctx context.Context) ([]versions.Report, error) {
	for end := time.Now().Add(sessionLimit); ; {
		all, err := s.reports(ctx)
		if err == nil {
			s.epoch = all[0].Epoch
		}
		if err == nil || len(all) == 0 || s.request.Cause == versions.Scheduled || s.request.Previous || time.Now().After(end) || !wait.Sleep(ctx, time.Second) {
			return all, err
		}
	}
}

func (s *servers) reports(ctx context.Context) (all []versions.Report, err error) {
	registered, err := s.store(s.c).Registered(ctx)
	if err == nil && len(registered) == 0 {
		err = backup.ErrNoServers
	}
	for _, server := range registered {
		r, failed := s.report(ctx, server.Identity.Addr())
		all, err = append(all, r), errors.Join(err, failed)
	}
	return all, err
}

// Save writes a backup. A backup before a command is made quickly, and the scheduled ones do not block calls.
func (s *servers) Save(ctx context.Context, path string, room func(int64) error) (examples *uint64, err error) {
	client := mix.NewClient(s.network.Certs, s.network.Dial)
	all, get := backup.Connect(s.c, client), client.Model
	defer all.Close()
	if s.request.Cause == versions.Scheduled {
		get = client.Checkpoint
	} else if s.request.Previous {
		get = func(ctx context.Context, addr string) ([]byte, error) { return client.Previous(ctx, addr, s.epoch) }
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	sizes := map[string]int64{} // by server, since a backup may begin again
	configs := map[string]string{}
	all.Config = func(_ context.Context, addr string) (string, error) { return configs[addr], nil }
	all.Hold, all.Copy = s.request.Hold, func(ctx context.Context, addr string) ([]byte, error) {
		r, err := s.report(ctx, addr)
		if err != nil {
			return nil, err
		}
		if r.Epoch != s.epoch {
			cancel(errChanged)
			return nil, errChanged
		}
		model, err := get(ctx, addr)
		if err != nil && s.request.Previous && errors.As(err, new(*rpc.RemoteError)) {
			cancel(fmt.Errorf("%s: %w", addr, err)) // another attempt would take as long, and fail too
		}
		if err != nil {
			return nil, err
		}
		examples, sizes[addr] = r.Examples, int64(len(model))
		configs[addr] = r.Config
		var size int64
		for _, n := range sizes {
			size += n
		}
		if err = room(size); err != nil {
			cancel(err) // another attempt would not help
		}
		return model, err
	}
	if err = all.SaveOnly(ctx, backup.Cluster{Type: s.Type, Name: s.Name}, path, io.Discard); err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	files.Await(path)
	return examples, err
}

func (s *servers) Base(known []versions.Entry, epoch uint64) uint64 {
	return s.Lineage.Base(known, epoch)
}

func (s *servers) Number(ctx context.Context, above uint64) (number uint64, err error) {
	err = wanted.Update(ctx, s.c, func(r *wanted.Record) error {
		m := r.Models[s.Cluster]
		if m.ID != s.ID || m.Versions.ID != s.Versions.ID || m.Deleted || m.Restored != s.Restored {
			return errChanged
		}
		number = max(m.Versions.Last, above) + 1
		m.Versions.Last = number
		r.Models[s.Cluster] = m
		return nil
	})
	s.numbered(number)
	return number, err
}
