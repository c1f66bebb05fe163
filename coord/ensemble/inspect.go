package ensemble

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Report has the version, role and database size of the etcd member at one address.
type Report struct {
	Slot Slot
	Host Process // zero if the member is an etcd that Jubatus does not host

	// Version is the version of etcd.
	Version string
	Leader  bool // whether the member leads the ensemble
	Learner bool // whether the member only copies the data, and does not vote

	// Size is the size of the database file in bytes, of which InUse are occupied.
	Size  int64
	InUse int64

	// Err says why no member is running at this address, or is nil.
	Err error
}

// Inspect returns a report on each slot. Each is asked directly, which also
// works while the ensemble has no majority.
func Inspect(ctx context.Context, certs *cert.Folder, slots []Slot, timeout time.Duration) []Report {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reports := make([]Report, len(slots))
	var wg sync.WaitGroup
	for i, s := range slots {
		wg.Go(func() { reports[i] = inspectSlot(ctx, certs, s) })
	}
	wg.Wait()
	return reports
}

func inspectSlot(ctx context.Context, certs *cert.Folder, s Slot) Report {
	r := Report{Slot: s}
	client := newSlotHTTPClient(certs, false)
	defer client.CloseIdleConnections()
	a, err := fetchSlotState(ctx, client, s.String(), "")
	switch {
	case err != nil:
		if r.Err = r.fillFromExternalEtcdStatus(ctx, certs); r.Err != nil {
			r.Err = fmt.Errorf("ask slot %s: %w", s, r.Err)
		}
	case a.Member == nil:
		r.Host = a.Process
		r.Err = fmt.Errorf("slot %s has no member yet: %w", s, errors.New(a.Waits))
	default:
		r.Host = a.Process
		r.Version, r.Size, r.InUse = a.Member.Version, a.Member.Size, a.Member.InUse
		r.Leader, r.Learner = a.Member.Leader, a.Member.Learner
	}
	return r
}

// fillFromExternalEtcdStatus fills in r from etcd's own status call, for an etcd that Jubatus does not host.
func (r *Report) fillFromExternalEtcdStatus(ctx context.Context, certs *cert.Folder) error {
	client, err := connectToMembers(certs, r.Slot)
	if err != nil {
		return err
	}
	defer client.Close()
	status, err := client.Status(ctx, r.Slot.Addr())
	if errors.Is(err, rpctypes.ErrUserEmpty) {
		// This etcd is running, but reports its status only to authenticated users.
		return nil
	} else if err != nil {
		return err
	}
	r.Version, r.Size, r.InUse = status.Version, status.DbSize, status.DbSizeInUse
	r.Leader = status.Leader != 0 && status.Leader == status.Header.MemberId
	return nil
}
