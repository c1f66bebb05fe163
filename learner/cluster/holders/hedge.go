package holders

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// headStart is how long a candidate is tried before the next one starts.
const headStart = 300 * time.Millisecond

// firstToSucceed calls try for each of addrs in turn until a call succeeds, and returns that address.
//
// A call that takes longer than its head start continues beside the next one, because its server may be just as fast as the
// others. lead is the head start of the first call.
// The first call runs in the caller's goroutine, since it is nearly always the only one.
func firstToSucceed(ctx context.Context, addrs []string, lead time.Duration, try func(context.Context, string) error) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var other string
	var othersErr error
	tried := make(chan struct{})
	tryOthers := func() {
		defer close(tried)
		if len(addrs) == 1 || ctx.Err() != nil {
			return
		}
		if other, othersErr = firstToSucceed(ctx, addrs[1:], headStart, try); othersErr == nil {
			cancel()
		}
	}

	slow := time.AfterFunc(lead, tryOthers)
	err := try(ctx, addrs[0])
	if err == nil {
		cancel()
	}
	if slow.Stop() {
		tryOthers()
	}
	<-tried

	switch {
	case err == nil:
		return addrs[0], nil
	case other != "":
		return other, nil
	}
	return "", errors.Join(fmt.Errorf("%s: %w", addrs[0], err), othersErr)
}
