// Package clocks compares a server's wall clock with those of other servers.
package clocks

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Reader reads the clocks of other servers from their status, which all releases and the original report.
type Reader struct {
	Now  func() time.Time
	Call func(ctx context.Context, addr, method string, params []byte) ([]byte, error)
}

// agreement is the largest offset at which clocks count as equal: two seconds, plus one for the error of a reading.
const agreement = 3 * time.Second

// Offset returns how far the clock of the server at addr is ahead of this one. It is 0 if they agree. cluster is the name
// of that server's cluster.
func (r Reader) Offset(ctx context.Context, addr, cluster string) (time.Duration, error) {
	sent := r.Now()
	status, err := r.Call(ctx, addr, "get_status", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), cluster))
	if err != nil {
		return 0, err
	}
	roundTrip := r.Now().Sub(sent)
	theirs, err := readClock(status)
	if err != nil {
		return 0, err
	}

	// The status has whole seconds, and was made at some time during the call.
	offset := theirs.Add(time.Second / 2).Sub(sent.Add(roundTrip / 2))
	if offset.Abs() <= agreement+roundTrip/2 {
		return 0, nil
	}
	return offset, nil
}

var errNoClock = errors.New("the status has no clock_time")

// readClock returns the time in a result of get_status.
func readClock(status []byte) (time.Time, error) {
	r := mpack.NewReader(status)
	d := mpack.Decode(&r)
	for range d.Map() {
		d.Skip() // the server's name
		for range d.Map() {
			if key, value := d.String(), d.String(); key == "clock_time" {
				seconds, err := strconv.ParseInt(value, 10, 64)
				return time.Unix(seconds, 0), err
			}
		}
	}
	return time.Time{}, errors.Join(errNoClock, d.Err())
}

// Confirmed reports whether this server's clock is not slow: at least one server in addrs answers before ctx ends, and none that
// answers has a later time.
func (r Reader) Confirmed(ctx context.Context, addrs []string, cluster string) bool {
	const firstPlausibleYear = 1990 // after a power failure, all machines may agree that it is 1970
	if r.Now().Year() < firstPlausibleYear {
		return false
	}

	offsets, errs := make([]time.Duration, len(addrs)), make([]error, len(addrs))
	var calls sync.WaitGroup
	for i, addr := range addrs {
		calls.Go(func() { offsets[i], errs[i] = r.Offset(ctx, addr, cluster) })
	}
	calls.Wait()

	answered := false
	for i, offset := range offsets {
		if offset > 0 {
			return false
		}
		answered = answered || errs[i] == nil
	}
	return answered
}
