package mix

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

func TestCallLocal(t *testing.T) {
	for name, test := range map[string]struct {
		waits, works time.Duration
		want         error
	}{
		"quick":           {},
		"a large model":   {works: time.Minute},
		"a blocked model": {waits: time.Minute, want: rpc.ErrTimeout},
		"a hung disk":     {works: 2 * time.Hour, want: context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			node := newChunkedTransfers()
			defer node.close()
			node.services = map[string]*chunkedMethod{"echo": {do: func(argument []byte, working func()) (payload, error) {
				time.Sleep(test.waits)
				working()
				time.Sleep(test.works)
				return payload{bytes: argument}, nil
			}}}

			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			got, err := node.callLocal(ctx, "echo", []byte("diff"), time.Second)
			if !errors.Is(err, test.want) || err == nil && string(got) != "diff" {
				t.Errorf("%s: got %q, %v; want the error %v", name, got, err, test.want)
			}
		})
	}
}
