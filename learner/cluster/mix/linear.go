package mix

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// protocolVersion is the first element of the result of get_model. It must equal that of the original Jubatus.
const protocolVersion = 1

// peerRetryDelay is how long a server waits before it retries something that failed because other servers were not ready.
const peerRetryDelay = 50 * time.Millisecond

// linearMixer implements Mixer with rounds that one server, the holder of the master lock, leads for the whole cluster.
// It decides when this server leads a round, copies another server's model, or commits pending changes of the cluster.
type linearMixer struct {
	*mixer
	master      *master
	rounds      *roundRunner
	participant *participant

	// sessionChanged signals changes of the coordination session. Only the mixer's goroutine reads it.
	sessionChanged <-chan struct{}

	// tenure is the latest period in which this server has kept the master lock between rounds, or nil.
	tenure atomic.Pointer[lockTenure]

	// lastRoundComplete is set if the latest round that this server has led succeeded, and included a diff with a model
	// version from every server. roundLock guards it.
	lastRoundComplete bool

	// lastRoundLeftCopies is roundResult.leftCopies of the latest round that this server has led. roundLock guards it.
	lastRoundLeftCopies bool
}

func newLinearMixer(s Settings, n Server) *linearMixer {
	base := newMixer(s, n)
	base.scheduler.sharesPromptly = s.Prompt
	p := newParticipant(base)
	m := &linearMixer{mixer: base, participant: p}
	m.master = &master{mixer: base, lock: coord.NewLock(n.Coordinator, coord.MasterLockPath(n.Type, n.Name))}
	m.master.lock.Waiting = func() {
		if !m.isModelCurrent() {
			m.Log.Info("failed to get ZooKeeper lock, waiting")
		}
	}
	m.rounds = &roundRunner{n.Type, p.mixables, m.transfers, &m.conns, p.encoder, &m.history, n.Log, m.logRoundMessage, n.Self, m.callSelf}
	parts := member.Mixer{
		Context: m.ctx, Presence: n.Presence, Replica: m.replica, Journal: p.journal,
		Running: m.running.Load, Changed: m.onStateChange, FinishUpdates: n.FinishUpdates,
		Exchange: &m.diffLock, Settle: func() error { return markAllShared(p.mixables) }, Reset: p.forgetUnsharedState,
		SettleScratch: func(e engine.Engine) error { return markAllShared(e.Mixables()) },
		Master:        m.master, Mix: m.leadRoundCarryingBroadcasts, CatchUp: m.catchUp, Dial: m.newPeerCaller, Limit: m.CallTimeout(),
	}
	mark := member.LowWaterMarkOptions{Period: s.LowWaterMarkPeriod, AcceptLoss: s.AcceptLoss}
	if n.State != nil {
		parts.Disk, mark.Config = n.State, n.State.Text
	}
	m.server.Attach(parts, mark)
	m.server.ActiveEpoch = m.fetchEpochFromActivePeer
	m.registerManualMixMethod(m.mixOnRequest)
	m.RPC.HandleUnbounded(askKeeperMethod, m.handleAskLockHolder)
	p.registerMethods()
	return m
}

// onStateChange is called after the server's membership state has changed. It wakes the mixer's loop, so that the loop
// looks for work that is due. An idle mixer (see canSleepUntilWoken) is only woken if check is true.
func (m *linearMixer) onStateChange(check bool) {
	m.master.stopWaitingIfUnneeded()
	if check || !m.canSleepUntilWoken() {
		m.scheduler.wake()
	}
}

// newPeerCaller returns a function that calls other servers, transferring large payloads in chunks, and a second function
// that closes the connections of the first.
func (m *linearMixer) newPeerCaller() (member.Caller, func()) {
	pool := m.newPool()
	return func(ctx context.Context, addr, method string, argument []byte) ([]byte, error) {
		return m.transfers.call(ctx, pool, addr, method, argument, nil)
	}, pool.Close
}

// Start implements Mixer.
func (m *linearMixer) Start(ctx context.Context) error {
	actives := coord.ActivesPath(m.Type, m.Name)
	if err := coord.CreateDirs(ctx, m.Coordinator, actives); err != nil {
		return err
	}
	// Load the list of servers now, so that the view has it cached during an outage of the coordination service.
	if _, err := m.View.Nodes(ctx, coord.NodesPath(m.Type, m.Name)); err != nil {
		return err
	}
	m.server.Status.Step(membership.Event{Kind: membership.Restored, Own: m.replica.Current()})
	if m.hasUnsharedRestoredUpdates() {
		// Updates that were restored from the journal count as waiting to be shared from now on.
		m.backlog.noteUpdate()
	}
	if m.mayHaveUnsentChanges() {
		m.scheduler.requestRoundAfter(followUpRoundDelay)
	}
	m.start(m.run)
	m.wg.Go(func() { wait.Each(m.ctx, m.participant.stragglers.changed, m.pingStragglersAndRetry) })
	if m.holdsCopies() {
		m.wg.Go(m.participant.requestRoundsForCopies)
	}
	m.server.Status.Report(membership.Started)
	m.wg.Go(m.server.Protocol.Run)
	return nil
}

// hasUnsharedRestoredUpdates reports whether the journal has updates that no MIX has included.
func (m *linearMixer) hasUnsharedRestoredUpdates() (found bool) {
	if m.State != nil {
		m.withReadLock(func() {
			for incarnation, last := range m.State.Updates() {
				found = found || !m.replica.Version().Changes.Has(incarnation, last)
			}
		})
	}
	return found
}

// Stats implements Mixer.
func (m *linearMixer) Stats() Stats {
	s := m.mixer.Stats()
	s.Copies = m.participant.modelCopies.Size()
	return s
}

// Status implements Mixer.
func (m *linearMixer) Status(set func(key, value string)) {
	updates, last := m.scheduler.unsharedUpdates()
	flag := map[bool]string{false: "0", true: "1"}
	set("linear_mixer.count", fmt.Sprint(updates))
	set("linear_mixer.ticktime", fmt.Sprint(last.Unix()))
	set("linear_mixer.is_obsolete", flag[!m.isModelCurrent()])
	set("linear_mixer.is_running", flag[m.running.Load()])

	var missed []string
	for _, id := range m.participant.stragglers.list() {
		missed = append(missed, id.Addr())
	}
	if len(missed) > 0 {
		set(missedStatusKey, strings.Join(missed, ","))
	}
}

// run mixes when a MIX is due, and copies the model of another server if this
// server's is not current.
func (m *linearMixer) run() {
	m.sessionChanged = m.Coordinator.SessionChanges(m.ctx)
	// A closed channel stands for "due now". A timer of zero duration would do, but under testing/synctest, Go 1.26
	// runs all such timers in one context of the race detector, which crashes if two servers select at the same time.
	now := make(chan time.Time)
	close(now)
	for due := (<-chan time.Time)(now); ; {
		select {
		case <-m.ctx.Done():
			return
		case <-m.sessionChanged:
			m.server.Status.Report(membership.SessionChanged)
		case <-due:
		case <-m.scheduler.wakeups:
		}
		due = now
		if pause := m.runDueTasksAsMaster(); pause > 0 {
			if !wait.Sleep(m.ctx, pause) {
				return
			}
			continue
		}
		if m.canSleepUntilWoken() {
			due = nil
			continue
		}
		pause := m.scheduler.timeUntilCheck()
		// A MIX can be due although this loop must not lead it: while the server shuts down, Drain leads the last one.
		// Sleep in that case, or this loop would spin.
		if pause <= 0 && !m.needsMasterLock() {
			pause = checkInterval
		}
		if pause > 0 {
			due = time.After(pause)
		}
	}
}

// canSleepUntilWoken reports whether the mixer needs no timer, because no work can become due merely as time passes. It
// is still woken by the first update, by every change of the server's state, and by a manifest that asks for a commit.
func (m *linearMixer) canSleepUntilWoken() bool {
	s := m.server.Status.State()
	return !m.scheduler.hasPendingWork() && s.Current && !s.Missed && !m.server.Member.Cached().Uncommitted
}

// runDueTasksAsMaster takes the master lock and does the work that is due: a commit, a MIX, or copying another server's
// model. If that fails, it returns how long to wait before the next attempt.
func (m *linearMixer) runDueTasksAsMaster() time.Duration {
	if !m.Coordinator.Session().Valid {
		return checkInterval
	}
	if m.roundLock.LockContext(m.ctx) != nil {
		return 0
	}
	err := m.master.tryWithLock(m.ctx, m.ctx, masterTask{needed: m.needsMasterLock, do: m.commitMixOrCatchUpIfDue, anyMasterSuffices: m.needsLockOnlyToShareUpdates()})
	m.roundLock.Unlock()

	switch {
	case err == nil || m.ctx.Err() != nil:
		return 0
	case errors.Is(err, errServersMissing), errors.Is(err, membership.ErrEpoch):
		return peerRetryDelay
	case errors.Is(err, membership.ErrLowWaterMark):
		if t := m.server.Status.Report(membership.BelowLowWaterMark); t.After.Stuck && !t.Before.Stuck {
			m.Log.Error(membership.ErrLowWaterMark.Error())
		}
		return checkInterval
	default:
		m.Log.Warn("error in mix thread: " + err.Error())
		return checkInterval
	}
}

// commitMixOrCatchUpIfDue commits pending changes of the cluster, leads a MIX, and copies another server's model, each
// only if it is due. The caller must hold the master lock.
func (m *linearMixer) commitMixOrCatchUpIfDue(ctx context.Context) error {
	if m.server.Protocol.CommitDue() {
		m.server.Protocol.Commit(ctx)
	}

	began := time.Now()
	followsClosely := began.Sub(m.scheduler.lastRoundStart()) < maxTenureIdleTime
	if m.isMixDue() {
		err := m.mix(ctx)
		if err == nil && followsClosely && m.isModelCurrent() {
			return m.holdLockAcrossRounds(ctx, began)
		}
		// Return the error, with one exception: if all models lack changes that the cluster requires (ErrLowWaterMark), and this
		// server's model is not the latest, continue with catchUp below.
		if err != nil && (m.isModelCurrent() || !errors.Is(err, membership.ErrLowWaterMark)) {
			return err
		}
	}

	if !m.isModelCurrent() {
		return m.catchUp(ctx)
	}
	return nil
}

func (m *linearMixer) isModelCurrent() bool { return m.server.Status.State().Current }

func (m *linearMixer) isMixDue() bool { return m.server.Status.State().Missed || m.scheduler.isDue() }

// needsMasterLock reports whether the mixer's loop has a reason to take the master lock. It does not consider a
// client's do_mix or the last MIX before the server stops, both of which take the lock themselves.
func (m *linearMixer) needsMasterLock() bool {
	s := m.server.Status.State()
	if s.Draining || s.Barred != nil {
		return false
	}

	mustCatchUp := s.Missed || !s.Current
	return mustCatchUp || m.scheduler.isDue() || m.server.Protocol.CommitDue()
}

// mixOnRequest handles a client's call of do_mix. It waits for the master lock until ctx is done, and then calls
// mixUntilAllShared.
func (m *linearMixer) mixOnRequest(ctx context.Context) error {
	return m.master.Lead(ctx, m.mixUntilAllShared)
}

// mix leads a round of MIX, and a second one if a holder has updates of a server that has missed the first. The caller must
// hold the master lock.
func (m *linearMixer) mix(ctx context.Context) error {
	_, err := m.leadRoundCarryingBroadcasts(ctx, nil)
	if err == nil && m.lastRoundLeftCopies {
		_, err = m.leadRoundCarryingBroadcasts(ctx, nil)
	}
	return err
}

// leadRoundCarryingBroadcasts leads one round of MIX. If the function seal is not nil, the broadcast updates that it
// returns are distributed with the round's result, so that all servers apply them at the same point.
func (m *linearMixer) leadRoundCarryingBroadcasts(ctx context.Context, seal func(member.Round) []engine.Change) (r member.Round, err error) {
	if r.Nodes, err = m.master.listServers(ctx); err != nil {
		return r, err
	}
	m.logRoundMessage("got ZooKeeper lock, starting mix")
	defer m.scheduler.noteLedRound(time.Now())
	err = m.leadRound(ctx, &r, seal)
	m.history.countLedRound(err)
	var vs []uint64
	m.withReadLock(func() { vs = modelVersions(m.rounds.mixables) })
	m.logRoundMessage(".... mix done. versions" + formatVersions(vs))
	return r, err
}

// leadRound leads a round of MIX among the servers in r.Nodes, and fills in the rest of r. It leaves out the diffs of
// servers whose models lack changes that the cluster requires of every model.
func (m *linearMixer) leadRound(ctx context.Context, r *member.Round, seal func(member.Round) []engine.Change) (err error) {
	if err := m.master.checkStillMaster(ctx); err != nil {
		return err
	}
	if r.Reading, err = m.server.LowWaterMark.Read(ctx); err != nil {
		return err
	}
	p := roundPlan{modelVersionFilter: r.Reading, servers: r.Nodes, checkMaster: m.master.checkStillMaster}
	if seal != nil {
		p.seal = func(o roundResult) []engine.Change {
			r.From, r.Result = o.contributors, o.result
			return seal(*r)
		}
	}
	m.participant.stragglers.noteLeadingRound()
	o, err := m.rounds.leadPlannedRound(ctx, p)
	m.participant.stragglers.endRound(err == nil, o.missed)
	m.lastRoundComplete = err == nil && len(o.diffs) == len(r.Nodes)
	m.lastRoundLeftCopies = o.leftCopies
	switch {
	// Return ErrEpoch alone: it is temporary, and must not be hidden among the other reasons in err.
	case errors.Is(err, membership.ErrEpoch):
		return membership.ErrEpoch
	case err != nil:
		return err
	case seal == nil && m.lastRoundComplete:
		m.server.LowWaterMark.Raise(ctx, r.Reading, o.diffs)
	}
	return m.master.checkStillMaster(ctx)
}

// logRoundMessage logs text, a line that every round repeats. If Settings.Prompt is set, there can be a round every
// second, so the line is then only logged at debug level.
func (m *mixer) logRoundMessage(text string) {
	level := slog.LevelInfo
	if m.Prompt {
		level = slog.LevelDebug
	}
	m.Log.Log(activity.Routine, level, text)
}
