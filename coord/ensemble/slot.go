package ensemble

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/soheilhy/cmux"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const (
	// minPause and maxPause are the shortest and the longest pause between two decisions on what to do with the local
	// etcd member. The pause grows while nothing changes.
	minPause = 50 * time.Millisecond
	maxPause = time.Second

	// unwantedSlotPause is the shortest pause between two polls of the ensemble by a machine that should have no
	// member. It is long because there may be a thousand such machines. It does not delay joining: as soon as the
	// ensemble wants a member on a machine, the members request that machine's state, and the request ends the pause.
	unwantedSlotPause = 30 * time.Second

	// minFreeDiskBytes is the disk space that a member needs to be started.
	minFreeDiskBytes = 2 * segmentSize

	// maxMemberFailures is how often a member may fail before its data is moved aside, provided that the ensemble has a
	// majority without it.
	maxMemberFailures = 3
)

// slotHost supervises the etcd member at one address of this machine. While it holds the lock on the member's
// directory, it polls the other members, starts and stops the local one, and maintains the ensemble.
type slotHost struct {
	Slot
	listenAddr netip.Addr

	// initialSlots has the sorted addresses in the cluster list that this process was started with.
	initialSlots []string
	folder       memberFolder
	process      Process
	logger       *slog.Logger

	certs *cert.Folder

	// quota, defragmentAfter and insecure are copied from Config.
	quota           int64
	defragmentAfter time.Duration
	insecure        bool

	// foundingRefused receives an error if this process should found an ensemble, but must not because it lacks
	// certificates; see ErrInsecure.
	foundingRefused chan<- error

	lock *memberFolderLock

	// clientSocket listens on etcd's client port. The member's process inherits it.
	clientSocket *os.File

	// statusServer answers on clientSocket while no member runs.
	statusServer *http.Server

	// statusListener is the listener of statusServer. It checks the TLS of each connection; see
	// newAuthenticatingListener.
	statusListener net.Listener
	statusServerWG sync.WaitGroup
	client         *http.Client

	// child is the process of the running member, or nil.
	child *memberProcess

	// memberFailures counts the member's failures since it last worked.
	memberFailures int

	// loggedFailure is the last failure that was logged. Its repetitions are logged at debug level.
	loggedFailure string

	// lastSnapshot is when the database was last copied.
	lastSnapshot time.Time

	// damageReason says why the local member's data cannot be used, or is empty.
	damageReason string

	// targetVoters is how many voters an ensemble that chooses its members should have. It is 0 unless Config.Offer is
	// set.
	targetVoters int

	// replaceAfter is how long a member must be down before another machine replaces it.
	replaceAfter time.Duration

	// ensembleClient points to Host.client, which Host.Use sets. While the local member is the leader, this process
	// uses the client to list the machines that volunteer to run a member.
	ensembleClient *atomic.Pointer[etcd.Client]

	// downSince maps each address that should have a member, but has no running one, to the time since which that has
	// been so.
	downSince map[string]time.Time

	// seenSlots lists the member addresses of the last ensemble that this process has discovered without being part of
	// it. They are polled along with initialSlots.
	seenSlots []string

	// pausedUntil is the time until which this process does not poll the ensemble, because it should have no member
	// here. A request for its state ends the pause early.
	pausedUntil time.Time

	// memberRunning is set while the member runs.
	memberRunning atomic.Bool

	// stateRequested is set if another process has fetched this slot's state since the last decision, which may mean
	// that the ensemble wants a member here.
	stateRequested atomic.Bool

	// joinToken is the random value that identifies this process's pending request to join an ensemble, or nil.
	joinToken atomic.Pointer[string]

	mu sync.Mutex

	// waitReason says why no member runs.
	waitReason string
}

// run competes with this machine's other processes for the lock on the member's directory, and supervises the member
// while it has the lock, until the context ends.
func (h *slotHost) run(ctx context.Context) {
	pauses, last := wait.Backoff{First: minPause, Last: 3 * time.Second}, ""
	for ctx.Err() == nil {
		began := time.Now()
		err := h.lockAndHost(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if time.Since(began) > time.Minute {
			pauses.Reset()
			last = ""
		}
		if err.Error() != last {
			h.logger.Warn("not hosting the slot for now", "error", err)
			last = err.Error()
		}
		wait.Sleep(ctx, pauses.Next())
	}
}

// lockAndHost waits for the lock on the member's directory, and then supervises the member. It returns an error if this
// process cannot do that, or has to give up the lock and wait for it again.
func (h *slotHost) lockAndHost(ctx context.Context) (err error) {
	if h.lock, err = h.folder.acquireLock(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.lock.file.Close()) }()
	if r, _ := readMembershipRecord(string(h.folder)); r != nil && r.Encrypted && h.certs == nil {
		// The ensemble has switched to TLS since this process started, and this process has no certificates.
		return errUnencrypted
	}
	if h.clientSocket, err = listenInheritable(ctx, h.listenAddr, h.Port); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.clientSocket.Close()) }()
	h.client = newSlotHTTPClient(h.certs, h.insecure)
	defer h.client.CloseIdleConnections()
	h.process = describeThisProcess()
	if err := h.startStatusServer(); err != nil {
		return err
	}
	defer func() { h.stopStatusServer(); h.statusServerWG.Wait() }()
	defer h.stopMember()
	return h.runReconcileLoop(ctx)
}

// runReconcileLoop repeatedly polls the other members, decides what to do with the local one, and does it, until the
// context ends or the lock on its directory is lost.
func (h *slotHost) runReconcileLoop(ctx context.Context) error {
	pauses, last := wait.Backoff{First: minPause, Last: maxPause}, ""
	for {
		if !h.lock.isLockFileOf(h.folder) {
			return errors.New("the slot's directory was removed")
		}
		progress, err := h.installRestoredData()

		// A request for this slot's state sets h.stateRequested, which overrides h.pausedUntil. Clear that flag only
		// in an iteration that calls decideAndApplyMemberAction, or the request would have no effect.
		isIdle := !progress && err == nil
		if isIdle && (h.stateRequested.Swap(false) || time.Now().After(h.pausedUntil)) {
			progress, err = h.decideAndApplyMemberAction(ctx, h.observeState(ctx))
		}
		pause := pauses.Next()
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && err.Error() != last:
			h.logger.Info("hosting the slot is delayed", "error", err)
			last = err.Error()
		case err == nil && progress:
			pauses.Reset()
			pause = 0
		}
		var done <-chan struct{}
		if h.child != nil {
			done = h.child.done
		}
		select {
		case <-ctx.Done():
			return nil
		case <-done:
			h.handleMemberExit()
		case <-time.After(pause + rand.N(pause/5+1)):
		}
	}
}

// listenInheritable opens a socket that a member can inherit.
func listenInheritable(ctx context.Context, addr netip.Addr, port int) (*os.File, error) {
	var config net.ListenConfig
	l, err := config.Listen(ctx, "tcp", net.JoinHostPort(addr.String(), strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("listen at the slot: %w", err)
	}
	file, err := l.(*net.TCPListener).File()
	return file, errors.Join(err, l.Close())
}

// startStatusServer starts an HTTP server on etcd's client port. This server reports the local state to other machines
// while no member runs.
func (h *slotHost) startStatusServer() error {
	l, err := net.FileListener(h.clientSocket)
	if err != nil {
		return fmt.Errorf("answer for the slot: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+slotPath, newSlotStateHandler(h.folder, func(context.Context) Answer {
		h.stateRequested.Store(true)

		// The error can be ignored. For an unreadable file, readMembershipRecord returns a Record which claims that the
		// slot has joined an ensemble for good. That keeps the other slots from founding a second one.
		record, _ := readMembershipRecord(string(h.folder))
		h.mu.Lock()
		defer h.mu.Unlock()
		return Answer{
			Address: h.String(), List: h.initialSlots, Record: record, Data: h.folder.hasData(),
			Process: h.process, Waits: h.waitReason, Expires: certExpiry(h.certs),
		}
	}))
	mux.HandleFunc("GET "+joinConfirmPath, h.handleJoinConfirmation)
	h.statusServer = &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second, ErrorLog: slog.NewLogLogger(h.logger.Handler(), slog.LevelDebug)}
	// Only HTTP/1 is served here. The gRPC clients of etcd are disconnected at once, and use another member.
	h.statusListener = newAuthenticatingListener(l, h.certs, h.isEncrypted)
	web, m := h.statusServer, cmux.New(h.statusListener)

	// Without a read timeout, a connection that sends nothing would keep m.Serve from returning.
	m.SetReadTimeout(web.ReadHeaderTimeout)
	questions := m.Match(cmux.HTTP1Fast())

	// Both goroutines end when stopStatusServer closes the listener and the server.
	h.statusServerWG.Go(func() { _ = m.Serve() })
	h.statusServerWG.Go(func() { _ = web.Serve(questions) })
	return nil
}

// stopStatusServer closes this process's listener, and returns once it accepts no more connections. It must be called
// before a member is started. Passing the socket to the member's process puts the socket into blocking mode, and
// nothing could interrupt an Accept that this process began after that.
func (h *slotHost) stopStatusServer() {
	// Close the listener directly, because h.statusServer.Close only does so if Serve has already begun.
	h.statusListener.Close()
	h.statusServer.Close()
}

var errUnencrypted = errors.New("the ensemble accepts only processes with certificates: --tls")

// isEncrypted reports whether the local member belongs to an encrypted ensemble, or will found one.
func (h *slotHost) isEncrypted() bool {
	r, err := readMembershipRecord(string(h.folder))
	if r == nil {
		return !h.insecure
	}
	return r.Encrypted || err != nil
}

// installRestoredData stops the member and installs new etcd data, if a restore or recovery has prepared some. It
// reports whether it did.
func (h *slotHost) installRestoredData() (bool, error) {
	if _, err := os.Stat(h.folder.path(replacementDir)); err != nil {
		return false, nil
	}
	h.stopMember()
	done, err := h.folder.installRestoredData(time.Now())
	if done {
		h.damageReason, h.memberFailures = "", 0
		h.logger.Info("the slot continues with restored data")
	}
	return done, err
}

// observeState reads the local membership file and data, and fetches the state of all other slots that this process
// knows of.
func (h *slotHost) observeState(ctx context.Context) observedState {
	s := observedState{self: h.String(), initialSlots: h.initialSlots, hasData: h.child != nil || h.folder.hasData(), damageReason: h.damageReason}
	var err error
	if s.record, err = readMembershipRecord(string(h.folder)); err != nil {
		h.logger.Warn("the slot counts as one that has joined an ensemble", "error", err)
	}
	others := slices.Concat(h.initialSlots, h.seenSlots)
	if s.record != nil {
		others = append(others, s.record.Wanted...)
		for _, m := range s.record.Members {
			others = append(others, m.Address)
		}
	}
	own := map[string]*Answer{}

	// Ask the local member first, so that the others' answers are newer than its list of members.
	if h.child != nil {
		own = fetchSlotStates(ctx, h.client, []string{s.self})
		if a := own[s.self]; a != nil && a.Member != nil {
			others = append(others, a.Member.Ensemble.desiredMemberSlots()...)
			for _, m := range a.Member.Ensemble.Members {
				others = append(others, m.Address)
			}
		}
	}
	slices.Sort(others)
	others = slices.DeleteFunc(slices.Compact(others), func(a string) bool { return a == s.self })
	s.answers = fetchSlotStates(ctx, h.client, others)
	if a := own[s.self]; a != nil {
		s.answers[s.self] = a
	}
	if h.memberFailures >= maxMemberFailures && s.damageReason == "" && s.record != nil && s.otherVotersFormQuorum() {
		s.damageReason = fmt.Sprintf("the member ended %d times", h.memberFailures)
	}
	h.addMemberSelectionInputs(ctx, &s)
	return s
}

// decideAndApplyMemberAction carries out the step that decideMemberAction returns for s. The result progress reports
// whether another step may follow at once.
func (h *slotHost) decideAndApplyMemberAction(ctx context.Context, s observedState) (progress bool, err error) {
	next := decideMemberAction(s)
	if next.slotAction != actionRun || h.child == nil {
		h.logger.Debug("deciding about the slot", "action", next.slotAction.String(), "reason", next.reason)
	}
	switch next.slotAction {
	case actionRun, actionBootstrapEnsemble, actionJoin:
		if h.child != nil {
			return h.maintainEnsemble(ctx, s)
		}
		if err := h.checkCanStart(ctx); err != nil {
			h.setWaitReason(err.Error())
			return false, nil
		}
	}
	h.pausedUntil = time.Time{}
	if next.ensemble != nil {
		h.seenSlots = next.ensemble.desiredMemberSlots()
	}
	switch next.slotAction {
	case actionRun:
		return h.resumeMember(s)
	case actionBootstrapEnsemble:
		if !h.mayBootstrapEnsemble() {
			h.reportMissingCertificates()
			return false, nil
		}
		return true, h.bootstrapEnsemble()
	case actionJoin:
		return true, h.joinEnsemble(ctx, s, next.ensemble)
	case actionSetAside:
		h.stopMember()
		to, err := h.folder.moveDataAside(time.Now())
		h.damageReason, h.memberFailures = "", 0
		h.logger.Warn("the slot's data was moved aside: "+next.reason, "to", to)
		return true, err
	case actionDiscardMembership:
		h.stopMember()

		// Another member may have become a voter since the step was decided. So check again that the local member is
		// the only voter, this time in its data on disk, which cannot change now that it has stopped.
		if next.onlyIfSoleVoter {
			if alone, err := isSoleVoter(h.folder.dataDir(), s.record.Member); !alone || err != nil {
				// Keep the data. The next step starts the member again.
				return false, err
			}
		}
		h.logger.Info("forgetting an ensemble that never opened", "ensemble", s.record.Ensemble, "reason", next.reason)
		return true, h.folder.resetToNeverJoined(time.Now())
	case actionStayClient:
		h.pausedUntil = time.Now().Add(unwantedSlotPause + rand.N(unwantedSlotPause))
	case actionWait:
		// While still waiting, warn that this process may not found an ensemble without certificates. The process only
		// tries to found one once all machines answer. If it runs as a daemon, it has detached from the terminal by
		// then, and the user would not see the error.
		if s.record == nil && !h.mayBootstrapEnsemble() {
			next.reason += "; " + ErrInsecure.Error()
		}
	}
	h.setWaitReason(next.reason)
	return false, nil
}

// setWaitReason records why no member runs.
func (h *slotHost) setWaitReason(reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if reason != h.waitReason {
		h.waitReason = reason
		if reason != "" {
			h.logger.Info("the slot has no member yet: " + reason)
		}
	}
}
