package ensemble

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// This file starts and stops the local etcd member.

// checkCanStart returns an error if a member could not run here now, because its peer port is taken or the disk is
// nearly full. It is called before anything is written.
func (h *slotHost) checkCanStart(ctx context.Context) error {
	peer, err := listenInheritable(ctx, h.listenAddr, h.PeerPort)
	if err == nil {
		err = peer.Close()
	}
	if err != nil {
		return err
	}
	free, _, err := files.Space(string(h.folder))
	if err != nil {
		return err
	}
	if free < minFreeDiskBytes {
		return fmt.Errorf("the disk is full: %s has %d MB left, %d are needed", h.folder, free>>20, minFreeDiskBytes>>20)
	}
	return nil
}

// resumeMember starts the member from its data.
func (h *slotHost) resumeMember(s observedState) (progress bool, err error) {
	peers, missing := changedPeerAddresses(s)
	if missing != "" {
		h.setWaitReason(missing)
		return false, nil
	}
	return true, h.startMember(launchSpec{Peers: peers})
}

// ErrInsecure means that a process must not found an ensemble, because other
// machines could reach it and there are no certificates.
var ErrInsecure = errors.New("a new cluster that other machines can reach needs certificates: start it with jubatus up. " +
	"To let anyone who reaches it read and change everything: --insecure")

// mayBootstrapEnsemble reports whether this process may create a new ensemble. That takes certificates,
// Config.Insecure, or a loopback address.
func (h *slotHost) mayBootstrapEnsemble() bool {
	return h.certs != nil || h.insecure || isLoopback(h.Host)
}

// reportMissingCertificates reports that this process must not found an ensemble, because it has no certificates.
func (h *slotHost) reportMissingCertificates() {
	h.setWaitReason(ErrInsecure.Error())
	select {
	case h.foundingRefused <- fmt.Errorf("%s: %w", h, ErrInsecure):
	default: // the error has been reported before
	}
}

// bootstrapEnsemble founds an ensemble whose only member is the local one.
func (h *slotHost) bootstrapEnsemble() error {
	r, err := newBootstrapRecord(h.Slot, h.initialSlots, h.certs != nil)
	if err != nil {
		return fmt.Errorf("found an ensemble: %w", err)
	}

	// Write the membership file before starting the member. Otherwise, after a crash in between, the slot would count
	// as one that never joined an ensemble.
	if err := writeMembershipRecord(string(h.folder), r); err != nil {
		return err
	}
	h.logger.Info("founding the cluster's coordination", "slots", joinAddresses(h.initialSlots))
	h.warnOfDataAtOtherAddress()
	return h.startMember(launchSpec{Token: r.Token, Initial: map[string]string{h.String(): peerURL(h.peerAddr(), r.Encrypted)}, Found: true})
}

// warnOfDataAtOtherAddress logs a warning if this machine has the data of a fully formed ensemble for the same port,
// but for another host name or address. The operator may have meant to continue that ensemble. This process does not
// take over those data, because processes on one machine may also belong to separate clusters.
func (h *slotHost) warnOfDataAtOtherAddress() {
	dir := filepath.Dir(string(h.folder))
	names, _ := fs.Glob(os.DirFS(dir), fmt.Sprint("*_", h.Port)) // the pattern is valid
	for _, name := range names {
		other := filepath.Join(dir, name)
		if r, _ := readMembershipRecord(other); r != nil && r.Permanent {
			h.logger.Warn("this is a new, empty cluster, although the machine has the data of one at another address. "+
				"To continue that one, stop all processes, and replace the new directory with the other", "new", h.folder, "other", other)
		}
	}
}

// joinEnsemble asks the ensemble e to admit a new member at this host's address, records the membership on disk, and
// starts that member.
func (h *slotHost) joinEnsemble(ctx context.Context, s observedState, e *Ensemble) error {
	admitted, err := h.requestToJoin(ctx, s, e.ID)
	if err != nil {
		return fmt.Errorf("join the ensemble: %w", err)
	}
	id := admitted.Member
	r := Record{
		Permanent: admitted.Open, Encrypted: e.Encrypted, Ensemble: e.ID, Member: id, Address: h.String(),
		Wanted: e.Wanted, Members: append(slices.Clone(e.Members), Member{ID: id, Address: h.String(), Peer: h.peerAddr(), Learner: true}),
		Ancestors: e.Ancestors,
	}
	for _, a := range s.answers {
		if a.belongsTo(e.ID) && a.Record.Token != "" {
			r.Token, r.Founder = a.Record.Token, a.Record.Founder
		}
	}
	if err := writeMembershipRecord(string(h.folder), r); err != nil {
		return err
	}
	h.logger.Info("joining the cluster's coordination", "ensemble", e.ID, "member", id)
	return h.startMember(launchSpec{Initial: admitted.Initial})
}

// startMember completes l with this host's settings, and starts the local etcd member with it.
func (h *slotHost) startMember(l launchSpec) (err error) {
	l.Secret = newSecret()
	if h.certs != nil {
		l.TLS = h.certs.Dir()
	}
	l.Slot, l.Listen, l.Folder, l.List, l.Process = h.Slot, h.listenAddr.String(), h.folder, h.initialSlots, h.process
	l.Quota, l.Calm = h.quota, h.defragmentAfter

	// Stop accepting connections on the client port, which the member takes over.
	h.stopStatusServer()
	if h.child, err = startMemberProcess(l, h.lock.file, h.clientSocket, h.logger); err != nil {
		return errors.Join(err, h.startStatusServer())
	}
	h.memberRunning.Store(true)
	h.setWaitReason("")
	h.logger.Info("hosting a slot of the cluster")
	return nil
}

// stopMember stops the member if it runs.
func (h *slotHost) stopMember() {
	if h.child == nil {
		return
	}
	h.child.stop()
	h.handleMemberExit()
}

// handleMemberExit records why the member's process has ended, and takes over the client port to report the local state
// meanwhile.
func (h *slotHost) handleMemberExit() {
	c := h.child
	h.child = nil
	h.memberRunning.Store(false)
	var damage *damageError
	switch {
	case c.err == nil:
		h.memberFailures = 0
	case errors.As(c.err, &damage):
		h.damageReason = damage.cause.Error()
	default:
		if time.Since(c.started) > time.Minute {
			h.memberFailures = 0
		}
		level := slog.LevelError

		// A member that exits before it has any data was still joining, and a change of the ensemble's membership has
		// interrupted it. That does not count as a failure.
		interrupted := !h.folder.hasData()
		if !interrupted {
			h.memberFailures++
		}
		if interrupted || c.err.Error() == h.loggedFailure {
			level = slog.LevelDebug
		}
		h.loggedFailure = c.err.Error()
		h.logger.Log(context.Background(), level, "coordination failed on this machine; it is started again", "error", c.err)
	}
	if err := h.startStatusServer(); err != nil {
		h.logger.Error("the slot cannot answer", "error", err)
	}
}
