package durable

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file sends the records of a server's updates to a holder on another machine; see package copies.

// startCopying begins to send copies, if there are holders.
func (r *journalRecorder) startCopying(ctx context.Context) {
	if r.Holders == nil {
		return
	}
	r.serverID, _ = r.Ring()
	r.outbox = copies.NewOutbox(r.Holders, r, r.Log)
	r.stopCopying = wait.Go(ctx, r.outbox.Run)
}

// isCopied reports whether the records of a method need a holder. MIX results and broadcasts reach all servers anyway.
func (r *journalRecorder) isCopied(method string) bool {
	m, known := r.Service.Method(method)
	forAllServers := known && m.Routing == service.Broadcast
	return method != "" && !IsMix(method) && !forAllServers
}

// copyIfNeeded passes the journal record with the given number to the outbox, if it needs a holder. The caller must hold the
// model's lock.
func (r *journalRecorder) copyIfNeeded(method string, number uint64, parts ...[]byte) {
	if r.outbox != nil && r.isCopied(method) {
		r.outbox.Add(r.origin(), number-r.incarnationStart+1, parts...)
	}
}

// Origin implements copies.Journal.
func (r *journalRecorder) Origin() copies.Origin {
	r.Model.RLock()
	defer r.Model.RUnlock()
	return r.origin()
}

// origin is Origin for a caller that holds the model's lock.
func (r *journalRecorder) origin() copies.Origin {
	return copies.Origin{Server: r.serverID, Incarnation: r.incarnationID, Epoch: r.Version.Epoch}
}

// CheckHolder refuses a call of a method while its record would get no copy. Proxies then try another server.
func (r *journalRecorder) CheckHolder(method string, call Pauser) error {
	if r.outbox == nil || !r.isCopied(method) {
		return nil
	}
	if err := r.outbox.Check(call); err != nil {
		return notExecutedError(err)
	}
	return nil
}

// CommitWithCopy is like Commit, and also waits for a holder. The two disks sync at the same time.
func (r *journalRecorder) CommitWithCopy() error {
	if r.outbox == nil {
		return r.Commit()
	}

	last := r.outbox.Flush()
	if err := r.Commit(); err != nil {
		return err
	}
	if err := r.outbox.Await(last); err != nil {
		return wrapAsUpdatesRefused(err)
	}
	return nil
}

var errNoHolder = errors.New("the model has no other machine, or the server runs with --copies 1")

// singleCopy returns why updates that need a holder are answered without one, or nil.
func (r *journalRecorder) singleCopy() error {
	if r.outbox == nil || r.Holders.Exist() {
		return nil
	}
	return errNoHolder
}

// holderFailure returns why updates are refused for lack of a holder, or nil.
func (r *journalRecorder) holderFailure() error {
	if r.outbox == nil {
		return nil
	}
	return r.outbox.Failure()
}

// KeepTogether makes a holder receive either all or none of the records that are journaled until end is called.
func (r *journalRecorder) KeepTogether() (end func()) {
	if r.outbox == nil {
		return func() {}
	}
	return r.outbox.KeepTogether()
}

// ReadUpdates implements copies.Journal.
func (r *journalRecorder) ReadUpdates(after, last uint64, do func(number uint64, record []byte) error) error {
	// Only committed records are in the files.
	if err := r.journal.Commit(); err != nil {
		return err
	}
	v, err := journal.Look(r.Dir)
	if err != nil {
		return err
	}
	defer v.Close()

	from := r.incarnationStart + after
	if from < v.First() {
		return fmt.Errorf("the journal no longer has record %d", from)
	}
	err = readRecordsFrom(v, from, func(inJournal uint64, content []byte, _ journal.Progress) error {
		number := inJournal - r.incarnationStart + 1
		if number > last {
			return errRecordReached
		}
		c, err := ReadRecord(content)
		if err != nil || !r.isCopied(c.Method) {
			return err
		}
		return do(number, content)
	})
	if errors.Is(err, errRecordReached) {
		return nil
	}
	return err
}
