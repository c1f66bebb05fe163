package clocks

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire"
)

// answer returns the status of a server whose address is the offset of its clock. Other servers do not answer.
func answer(_ context.Context, addr, _ string, _ []byte) ([]byte, error) {
	offset, err := time.ParseDuration(addr)
	status := map[string]string{"VERSION": "1", "clock_time": fmt.Sprint(time.Now().Add(offset).Unix())}
	return wire.AppendStatus(nil, addr, status), err
}

func TestConfirmed(t *testing.T) {
	for _, c := range []struct {
		others []string
		want   bool
	}{
		{nil, false},
		{[]string{"away"}, false},
		{[]string{"away", "0s"}, true},
		{[]string{"2s", "-2s"}, true},
		{[]string{"-1h"}, true},
		{[]string{"0s", "5s"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := (Reader{time.Now, answer}).Confirmed(t.Context(), c.others, "c"); got != c.want {
				t.Errorf("with the clocks %v: got %t", c.others, got)
			}
		})
	}
}
