package mix

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	calloutcome "github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/internal/lifecycle"
	"github.com/jubatus/jubatus-go/learner/internal/member"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file begins epochs. Proxies send clear and load to all servers, so a call also succeeds if
// another one has begun the same epoch since it arrived.

var _ member.Mixer = (*linear)(nil)

// ifLegacy calls do if there is no manifest, and keeps one from being followed meanwhile.
func (f *follower) ifLegacy(do func() error) (done bool, err error) {
	if !f.mixer.member.Cached().Legacy {
		return false, nil
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	if !f.mixer.member.Cached().Legacy {
		return false, nil
	}
	return true, do()
}

// presentEpoch returns the number of the epoch in the coordination service.
func (m *linear) presentEpoch(ctx context.Context) (uint64, error) {
	if err := m.state().barred; err != nil {
		return 0, err
	}
	if !m.Coordinator.Session().Valid {
		return 0, errors.New("the model can only be replaced while the coordination service can be reached")
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	r, err := m.member.Read(ctx)
	return r.Epoch.Number, err
}

// begin begins an epoch, unless the present one has begun after that with the number before and
// is as good.
func (m *linear) begin(ctx context.Context, before uint64, e manifest.Epoch) error {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	e.Config = m.server.Config
	_, err := m.member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		switch {
		case now.Epoch.Marker == e.Marker && (e.Marker != 0 || now.Epoch.Number != before):
			return now, nil
		case !m.server.Fits(now.Epoch.Config):
			return now, errOtherConfig
		}
		return now.Begin(e, m.State != nil, registered, time.Now()), nil
	})
	if err != nil && !errors.Is(err, errOtherConfig) { // only the answer may be lost
		return fmt.Errorf("%w%s", err, calloutcome.Partial)
	}
	return err
}

// Clear implements member.Mixer.
func (m *linear) Clear(ctx context.Context, legacy func() error) error {
	if done, err := m.follower.ifLegacy(legacy); done {
		return err
	}
	before, err := m.presentEpoch(ctx)
	if err == nil {
		err = m.begin(ctx, before, manifest.Epoch{Cause: "clear"})
	}
	if err != nil {
		return err
	}
	return m.announce(ctx, false)
}

// LoadSaved implements member.Mixer.
func (m *linear) LoadSaved(ctx context.Context, id string, legacy func() error) error {
	if done, err := m.follower.ifLegacy(legacy); done {
		return err
	}
	before, err := m.presentEpoch(ctx)
	if err != nil {
		return err
	}
	cause := "load " + id
	// The lock keeps servers from mixing or adopting before all have loaded their files.
	err = m.lead(ctx, func(ctx context.Context) error {
		now, err := m.member.Read(ctx)
		if err != nil {
			return err
		}
		if now.Epoch.Number != before && now.Epoch.Cause == cause {
			return m.announce(ctx, false)
		}
		marker := newName()
		files, err := m.stageAll(ctx, marker, id)
		if err == nil {
			err = m.begin(ctx, before, manifest.Epoch{Cause: cause, Marker: marker, Parts: files > 1})
		}
		if err == nil {
			err = m.announce(ctx, false)
		}
		if err == nil && files > 1 {
			m.commitLater(m.commit(ctx, false))
		}
		return err
	})
	if err != nil {
		return err
	}
	return m.announce(ctx, true)
}

// sameSave is the time within which servers write the files of one save.
const sameSave = 10 // seconds

// stageAll makes all servers stage their files of a save, and returns how many have one. The
// others will adopt a model. If the servers have different data, every member needs a file.
func (m *linear) stageAll(ctx context.Context, marker uint64, id string) (files int, err error) {
	path, err := m.server.Find(id)
	if err != nil {
		return 0, err
	}
	others, err := m.others(ctx)
	if err != nil {
		return 0, err
	}
	refuse := func(addr string, cause error) error {
		return fmt.Errorf("nothing was loaded, because the data of the server %s would be missing: %w. "+
			"To divide a backup or the files of all servers among the running ones, use jubatus cluster load", addr, cause)
	}
	now := m.member.Cached() // which the caller has just read
	for _, key := range slices.Sorted(maps.Keys(now.Roster)) {
		switch addr := now.Roster[key].Address; {
		case m.server.Divided && key != m.member.Server().ID && !others.Has(key):
			return 0, refuse(addr, errors.New("it is away"))
		case now.Ring.Copies == 1 && !now.Owner(key):
			return 0, refuse(addr, errors.New("it would own keys that are in the files of others"))
		}
	}
	m.Log.Info("starting load from " + path)
	file, err := modelfile.Read(path)
	if err == nil {
		err = m.follower.stage(ctx, marker, file, path)
	}
	if err != nil {
		return 0, err
	}
	pool := m.newPool()
	defer pool.Close()
	names := []string{filepath.Base(path)}
	for _, s := range others {
		argument := mpack.AppendUint(mpack.AppendArrayHeader(nil, 4), marker)
		argument = mpack.AppendInt(mpack.AppendRaw(argument, id), file.System.Time)
		argument = mpack.AppendRaw(argument, strings.Join(names, "/"))
		name, err := m.transfers.call(ctx, pool, s.Identity.Addr(), "stage_model", argument, nil)
		switch {
		case err == nil:
			names = append(names, string(name))
		case m.server.Divided:
			return 0, refuse(s.Identity.Addr(), err)
		default:
			m.Log.Info(fmt.Sprintf("the server %s will copy the loaded model: %v", s.Identity.Addr(), err))
		}
	}
	return len(names), nil
}

// stageModel handles the method stage_model. It returns the name of the staged file.
func (m *linear) stageModel(argument []byte, working func()) (payload, error) {
	var marker uint64
	var savedAt int64
	var id, taken string
	r := mpack.NewReader(argument)
	d := mpack.Decode(&r)
	if d.Tuple(&marker, &id, &savedAt, &taken); d.Err() != nil {
		return payload{}, d.Err()
	}
	if !m.server.Life.State().Admits(lifecycle.Control) {
		return payload{}, errors.New("it is starting")
	}
	working()
	path, err := m.server.Find(id)
	if err != nil {
		return payload{}, err
	}
	name := filepath.Base(path)
	if slices.Contains(strings.Split(taken, "/"), name) {
		return payload{}, errors.New("it has no file of its own")
	}
	file, err := modelfile.Read(path)
	if err != nil {
		return payload{}, err
	}
	if apart := file.System.Time - savedAt; !m.server.Divided && max(apart, -apart) > sameSave {
		return payload{}, errors.New("its file is from another save")
	}
	return payload{bytes: []byte(name)}, m.follower.stage(m.ctx, marker, file, path)
}

// loadBackup is the method load_model with a manifest. The caller holds the master lock, and calls
// one server after the other with the same marker. The first one begins the epoch.
func (m *linear) loadBackup(marker uint64, content []byte) (changes.Model, error) {
	if !m.server.Life.State().Admits(lifecycle.Control) {
		return changes.Model{}, errors.New("the server is starting")
	}
	file, err := modelfile.Parse(content)
	if err == nil {
		err = m.follower.stage(m.ctx, marker, file, "a backup")
	}
	if err == nil {
		err = m.begin(m.ctx, 0, manifest.Epoch{Cause: "backup", Marker: marker})
	}
	if err == nil {
		err = m.follower.follow(m.ctx)
	}
	return m.replica.Current(), err
}

// others returns the other registered servers that follow the manifest.
func (m *linear) others(ctx context.Context) (manifest.Servers, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	registered, err := m.member.Store.Registered(ctx)
	return slices.DeleteFunc(registered, func(s manifest.Server) bool { return s.ID == "" || s.Identity == m.Self }), err
}

// announce returns when every server has entered the present epoch, or has lost its session. With
// serving, it also gives them a moment to get the model.
func (m *linear) announce(ctx context.Context, serving bool) error {
	ctx, cancel := context.WithTimeout(ctx, m.CallTimeout()+2*m.Coordinator.Session().Timeout)
	pool := m.newPool()
	var calls sync.WaitGroup
	defer func() {
		cancel()
		pool.Close()
		calls.Wait()
	}()
	argument := mpack.AppendBool(nil, serving)
	nodes := m.Coordinator.Watch(ctx, coord.NodesPath(m.Type, m.Name))
	waiting, err := m.others(ctx)
	if err != nil {
		return fmt.Errorf("the model is replaced, but other servers may not know that yet: %w", err)
	}
	entered := make(chan manifest.Server, len(waiting))
	for _, s := range waiting {
		calls.Go(func() {
			if m.tell(ctx, pool, s.Identity.Addr(), argument) {
				entered <- s
			}
		})
	}
	if _, err := m.followManifest(argument, func() {}); err != nil {
		return fmt.Errorf("the model is replaced, but not on this server yet: %w", err)
	}
	for len(waiting) > 0 {
		select {
		case done := <-entered:
			waiting = slices.DeleteFunc(waiting, func(s manifest.Server) bool { return s == done })
		case <-nodes:
			if left, err := m.others(ctx); err == nil {
				waiting = slices.DeleteFunc(waiting, func(s manifest.Server) bool { return !slices.Contains(left, s) })
			}
		case <-ctx.Done():
			return fmt.Errorf("the model is replaced, but the server %s has not confirmed that: %w", waiting[0].Identity.Addr(), ctx.Err())
		}
	}
	return nil
}

// tell makes a server follow the manifest, and tries until ctx ends. A process that has ended or
// is just starting reads it before it serves.
func (m *linear) tell(ctx context.Context, pool *rpc.Pool, addr string, argument []byte) bool {
	for {
		_, err := m.transfers.call(ctx, pool, addr, "follow_manifest", argument, nil)
		if err == nil || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, rpc.ErrMethodNotFound) {
			return true
		}
		select {
		case <-time.After(period):
		case <-ctx.Done():
			return false
		}
	}
}

// followManifest handles the method follow_manifest. Its result is the id of the node, if that is running.
func (m *linear) followManifest(argument []byte, working func()) (payload, error) {
	r := mpack.NewReader(argument)
	serving, err := r.Bool()
	if err != nil {
		return payload{}, err
	}
	life := m.server.Life
	switch s := life.State(); {
	case s.Cached:
		return payload{}, coord.ErrNoSession
	case !s.Admits(lifecycle.Control) || s.Phase == lifecycle.Stopping || m.ctx.Err() != nil:
		return payload{}, nil
	}
	f := &m.follower
	if err := f.lock.LockContext(m.ctx); err != nil {
		return payload{}, err
	}
	_, err = f.enter(m.ctx)
	f.lock.Unlock()
	if working(); err == nil && serving {
		life.Until(m.ctx, func(s *lifecycle.State) bool { return s.Phase >= lifecycle.Serving })
	}
	if m.state().barred != nil { // it answers no calls
		err = nil
	}
	return payload{bytes: []byte(m.member.Server().ID)}, err
}
