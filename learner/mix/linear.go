package mix

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/member"
	"github.com/jubatus/jubatus-go/learner/internal/replica"
	"github.com/jubatus/jubatus-go/learner/packed"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// protocol is the version of the results of get_model.
const protocol = 1

// othersPause is the delay before a node retries what other nodes have
// prevented.
const othersPause = 50 * time.Millisecond

// linear is the linear mixer.
type linear struct {
	*mixer
	mixables []engine.Mixable
	copies   packed.Copies // for other nodes
	encoder  func() *zstd.Encoder
	lock     *coord.Lock // held by the master

	// What was sent since the last result; guarded by exchange.
	sent    []uint64    // the ids of the diffs
	sentOwn changes.Set // this node's changes that the model has together with the last one

	journal    replica.Journal
	member     *member.Member
	follower   follower
	broadcasts broadcasts
	// inherited is set if the model is from the state directory or from another node, so that it may
	// have changes that no journal has.
	inherited atomic.Bool

	// Guarded by the round lock.
	raised    time.Time // when this node changed the floor last
	accepted  bool      // see Settings.AcceptLoss
	markerRun uint64    // of the markers of this node's commits
	markers   uint64

	mu         sync.Mutex
	standing   standing
	missed     bool      // a session was lost, so this node may have missed MIXes
	waiting    bool      // for other nodes to register again, which was logged
	nextCommit time.Time // see commitLater
	recheck    func()    // while this node waits for the lock: gives up if that is no longer needed
}

var errConfigNotSet = errors.New("config_not_set")

func newLinear(s Settings, n Node) *linear {
	m := &linear{
		mixer: newMixer(s, n), mixables: n.Engine.Mixables(),
		encoder: newEncoder(), lock: coord.NewLock(n.Coordinator, coord.MasterLockPath(n.Type, n.Name)),
	}
	m.member, m.markerRun = m.server.Member, newName()
	m.follower.mixer, m.follower.wake = m, make(chan struct{}, 1)
	m.standing.admitted, m.standing.collecting = !m.member.Epochs, m.server.Quiesce != nil
	if m.journal = replica.Memory(m.replica); n.State != nil {
		m.journal = n.State
	}
	m.counter.prompt = s.Prompt
	// A copy without what this node has learned since the last MIX is good enough, because
	// this node will share that.
	m.copies = packed.Copies{
		Model: n.Model, Pack: func(b []byte) []byte { return n.Engine.Pack(m.replica.Version().Append(mpack.AppendNil(b))) },
		Max: 2, Stamp: m.versions.Load,
	}
	m.lock.Waiting = func() {
		if !m.current() {
			m.Log.Info("failed to get ZooKeeper lock, waiting")
		}
	}
	// Nodes call each other, and a node that waits for others must still answer
	// them, so these methods must not wait for a thread.
	m.Server.HandleUnbounded("get_diff", m.getDiff)
	m.Server.HandleUnbounded("put_diff", m.putDiff)
	m.Server.HandleUnbounded("get_model", m.getModel)
	m.handleDoMix(m.mixOnce)
	services := map[string]*service{
		"get_diff": {do: func(format []byte, working func()) (payload, error) {
			compact := bytes.Equal(format, compactDiff)
			b, err := m.diff(compact, working)
			if compact && err == nil {
				b = m.compress(b)
			}
			return payload{bytes: b}, err
		}},
		"put_diff": {do: func(result []byte, working func()) (payload, error) {
			b, err := expand(result)
			if err != nil {
				return payload{}, err
			}
			r := mpack.NewReader(b)
			diff, err := r.Object()
			if err != nil {
				return payload{}, err
			}
			return payload{}, m.receive(diff, result, m.readOrigin(&r), working)
		}},
		"get_model": {do: func(format []byte, working func()) (payload, error) {
			return m.model(m.ctx, bytes.Equal(format, compactDiff), working)
		}},
		"load_model": {do: m.loadModel},
	}
	if m.member.Epochs {
		services["follow_manifest"] = &service{do: m.followManifest}
		services["stage_model"] = &service{do: m.stageModel}
		services["sync_model"] = &service{do: m.syncModel}
		services["stage_model"].long.Store(true)
		services["sync_model"].long.Store(true)
	}
	services["get_model"].long.Store(true)
	m.transfers.serve(m.Server, services)
	return m
}

// Start implements Mixer.
func (m *linear) Start(ctx context.Context) error {
	actives := coord.ActivesPath(m.Type, m.Name)
	if err := coord.CreateDirs(ctx, m.Coordinator, actives); err != nil {
		return err
	}
	restored := m.State != nil && m.replica.Current().Name != 0
	m.mu.Lock()
	m.standing.joined = m.standing.joined || restored
	m.mu.Unlock()
	// Load the list, so that the view still has the nodes during an outage.
	if _, err := m.View.Nodes(ctx, coord.NodesPath(m.Type, m.Name)); err != nil {
		return err
	}
	m.start(m.run)
	if m.update(func(*standing) {}); m.member.Epochs {
		m.wg.Go(m.follower.run)
		m.wg.Go(m.follower.watchSession)
	}
	return nil
}

// Stats implements Mixer.
func (m *linear) Stats() Stats {
	s := m.mixer.Stats()
	s.Copies = m.copies.Size()
	return s
}

// Status implements Mixer.
func (m *linear) Status(set func(key, value string)) {
	updates, last := m.counter.state()
	flag := map[bool]string{false: "0", true: "1"}
	set("linear_mixer.count", fmt.Sprint(updates))
	set("linear_mixer.ticktime", fmt.Sprint(last.Unix()))
	set("linear_mixer.is_obsolete", flag[!m.current()])
	set("linear_mixer.is_running", flag[m.running.Load()])
}

// run mixes when a MIX is due, and copies the model of another node if this
// node's is not current.
func (m *linear) run() {
	sessions := m.Coordinator.SessionChanges(m.ctx)
	session := m.Coordinator.Session().ID
	wait := time.NewTimer(0)
	defer wait.Stop()
	for {
		select {
		case <-m.ctx.Done():
			return
		case <-sessions:
			if id := m.Coordinator.Session().ID; id != session && id != "" {
				session = id
				m.setMissed(true)
			}
		case <-wait.C:
		case <-m.counter.full:
		}
		if pause := m.step(); pause > 0 {
			select {
			case <-m.ctx.Done():
				return
			case <-time.After(pause):
			}
			wait.Reset(0)
			continue
		}
		pause := m.counter.wait()
		if pause <= 0 && !m.needed() { // the node is draining, and makes its last MIX itself
			pause = period
		}
		wait.Reset(pause)
	}
}

// step does what is due now. If that fails, it returns how long to wait before the
// next attempt.
func (m *linear) step() time.Duration {
	if !m.Coordinator.Session().Valid {
		return period
	}
	err := m.asMaster(m.ctx, m.ctx, m.needed, func(ctx context.Context) error {
		if m.commitNeeded() {
			m.commitLater(m.commit(ctx, false))
		}
		if m.due() {
			// A node that must catch up anyway has no use for a MIX without an admissible model.
			if err := m.mix(ctx); err != nil && (m.current() || !errors.Is(err, errFloor)) {
				return err
			}
		}
		if !m.current() {
			return m.catchUp(ctx)
		}
		return nil
	})
	switch {
	case err == nil || m.ctx.Err() != nil:
		return 0
	case errors.Is(err, errMissing), errors.Is(err, errEpoch):
		return othersPause
	case errors.Is(err, errFloor):
		if before, after, _ := m.update(func(s *standing) { s.stuck = errFloor }); before.stuck == nil && after.stuck != nil {
			m.Log.Error(errFloor.Error())
		}
		return period
	default:
		m.Log.Warn("error in mix thread: " + err.Error())
		return period
	}
}

func (m *linear) current() bool { return m.state().current }

// ready returns an error while this node must not take part in a MIX.
func (m *linear) ready() error {
	if err := m.state().barred; err != nil || m.Ready == nil {
		return err
	}
	return m.Ready()
}

func (m *linear) commitNeeded() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.commitDue()
}

// due reports whether it is time for a MIX.
func (m *linear) due() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.missed || m.counter.due()
}

// needed reports whether this node has a reason to be the master, apart from
// do_mix and the last MIX of a node that is shut down.
func (m *linear) needed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.standing
	return !s.draining && s.barred == nil && (m.missed || !s.current || m.counter.due() || m.commitDue())
}

func (m *linear) setMissed(missed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.missed = missed
}

// mixOnce makes one MIX. It waits for the lock until ctx is done.
func (m *linear) mixOnce(ctx context.Context) error { return m.lead(ctx, m.mix) }

// lead calls do as the master. It waits for the lock until ctx is done or the mixer stops.
func (m *linear) lead(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	always := func() bool { return true }
	for {
		err := m.asMaster(ctx, m.ctx, always, do)
		if !errors.Is(err, errMissing) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(othersPause):
		}
	}
}
