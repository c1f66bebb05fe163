package ensemble

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file finds the addresses at which a process can host an etcd member. A host name may resolve only later, an
// interface may get its address later, and a directory may be repaired, so a process that has found none keeps
// searching.

const (
	// minSearchPause and maxSearchPause are the shortest and the longest pause between two attempts to find an address
	// at which this machine can host an etcd member.
	minSearchPause = 500 * time.Millisecond
	maxSearchPause = 10 * time.Second

	// unhostedPath has a node for each process that has failed to host its machine's etcd member, while no other
	// process hosts it. The node's data is the reason.
	unhostedPath = "/.jubatus/unhosted"
)

// A hostingError says why this process cannot host an etcd member that belongs on its machine.
type hostingError struct {
	slot Slot
	err  error
}

func (o *hostingError) Error() string {
	return fmt.Sprintf("cannot host the member at %s: %v", o.slot, o.err)
}

// startHostingLocalSlots finds the addresses at which this machine should host etcd members. For each address that is
// new to h, it starts a goroutine that waits for the lock on the member's directory, and then hosts the member. The
// error is a *hostingError if this process cannot write a member's directory.
func (h *Host) startHostingLocalSlots(ctx context.Context, config Config) (err error) {
	local, err := config.prepareLocalSlots(ctx)
	if err != nil {
		return err
	}
	for _, l := range local {
		if slices.ContainsFunc(h.hostedSlots(), func(s *slotHost) bool { return s.Slot == l.Slot }) {
			continue
		}
		if failed := h.startCompetingForSlot(config, l); errors.Is(failed, fs.ErrPermission) {
			err = &hostingError{l.Slot, failed}
		} else if failed != nil {
			return failed
		}
	}
	return err
}

// startCompetingForSlot starts a goroutine that waits for the lock on the directory of l, and then hosts the etcd
// member there.
func (h *Host) startCompetingForSlot(config Config, l localSlot) error {
	s := &slotHost{
		Slot: l.Slot, listenAddr: l.listenAddr, initialSlots: sortedAddresses(config.Slots),
		folder: folderOf(config.Dir, l.Slot), logger: h.logger.With("slot", l.String()),
		certs: config.TLS, quota: config.Quota, defragmentAfter: config.defragmentAfter, insecure: config.Insecure, foundingRefused: h.foundingRefused,
		targetVoters: config.Voters, replaceAfter: config.ReplaceAfter, ensembleClient: &h.client,
	}
	if err := s.folder.checkLockFileAccess(); err != nil {
		return err
	}
	r, _ := readMembershipRecord(string(s.folder))
	switch {
	case config.TLS == nil && r != nil && r.Encrypted:
		return fmt.Errorf("%s: %w", l, errUnencrypted)
	case config.TLS == nil:
		s.logger.Info("without certificates, anyone who reaches this slot can read and change configurations, and add and remove servers")
	case r != nil && !r.Encrypted:
		s.logger.Info("members still accept connections without certificates; to end that: jubatus cluster close")
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if r != nil {
		h.knownSlots = append(h.knownSlots, r.Wanted...)
	}
	if h.slots = append(h.slots, s); len(h.slots) == 1 {
		close(h.slotFound)
	}
	h.wg.Go(func() { s.run(h.ctx) })
	return nil
}

// searchForSlots retries startHostingLocalSlots until it has succeeded with at least one slot. err is the result of the
// first attempt. Meanwhile, it publishes any failure below unhostedPath.
func (h *Host) searchForSlots(config Config, err error) {
	// The first attempt has already logged the host names that cannot be resolved, so do not repeat that.
	config.Logger = slog.New(slog.DiscardHandler)
	var presence *coord.Presence
	defer func() {
		if presence != nil {
			presence.Close(h.ctx)
		}
	}()
	node := fmt.Sprintf("%s/%x_%d", unhostedPath, time.Now().UnixNano(), os.Getpid())
	pauses := wait.Backoff{First: minSearchPause, Last: maxSearchPause}
	for {
		reason := h.recordHostingOutcome(config, err)
		if c := h.client.Load(); c != nil && presence == nil && reason != "" {
			presence = coord.NewPresence(c, h.logger)
		}
		if presence != nil && reason != "" {
			presence.Keep(node, []byte(reason))
		} else if presence != nil {
			// The error can be ignored: Remove fails only when the host stops, and presence.Close then deletes the
			// node.
			_ = presence.Remove(h.ctx, node)
		}
		if err == nil && h.Local() != "" {
			return
		}
		if !wait.Sleep(h.ctx, pauses.Next()) {
			return
		}
		err = h.startHostingLocalSlots(h.ctx, config)
	}
}

// recordHostingOutcome stores in h.hostingFailure why an etcd member of this machine cannot be hosted, and returns that
// reason, or "" if there is no failure. err is the result of startHostingLocalSlots. A lack of permission for a
// member's directory does not count as a failure if another user's process already hosts that member.
func (h *Host) recordHostingOutcome(config Config, err error) (reason string) {
	var o *hostingError
	switch {
	case err == nil:
	case !errors.As(err, &o):
		reason = "cannot host its machine's member: " + err.Error()
	case len(Ask(h.ctx, config.TLS, []string{o.slot.String()})) == 0:
		reason = err.Error()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if reason != "" && reason != h.hostingFailure && h.ctx.Err() == nil {
		h.logger.Error(reason)
	}
	h.hostingFailure = reason
	return reason
}

// Unhosted returns a problem for each distinct reason why a running process cannot host the etcd member of its machine.
func Unhosted(ctx context.Context, c coord.Coordinator) (problems []Problem, err error) {
	nodes, err := c.List(ctx, unhostedPath, nil)
	for _, n := range nodes {
		p := Problem{"a process " + string(n.Node.Data), "correct that on its machine, or use another --coord_dir. The process then continues by itself"}
		if !slices.Contains(problems, p) {
			problems = append(problems, p)
		}
	}
	return problems, err
}
