package harness

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// CPUTimes is the processor time that a process has used, in user and in kernel
// mode.
type CPUTimes struct{ User, System time.Duration }

// Total returns the sum of both modes.
func (t CPUTimes) Total() time.Duration { return t.User + t.System }

// Since returns the time used after an earlier reading.
func (t CPUTimes) Since(before CPUTimes) CPUTimes {
	return CPUTimes{t.User - before.User, t.System - before.System}
}

// CPU returns the processor time that a process has used.
func CPU(t testing.TB, pid int) CPUTimes {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		need.Missing(t, "processor times are read from /proc: "+err.Error())
	}
	// The fields after the name in brackets; user and system time are the
	// 14th and 15th of all, in hundredths of a second.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	ticks := func(field string) time.Duration {
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		return time.Duration(n) * 10 * time.Millisecond
	}
	return CPUTimes{ticks(fields[11]), ticks(fields[12])}
}

// Memory returns the resident memory of a process, in bytes.
func Memory(t testing.TB, pid int) int {
	t.Helper()
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		need.Missing(t, "memory is read from /proc: "+err.Error())
	}
	pages, err := strconv.Atoi(strings.Fields(string(statm))[1])
	if err != nil {
		t.Fatal(err)
	}
	return pages * os.Getpagesize()
}

// Meter makes a call every 2 ms, none of which may fail. stop returns their durations, sorted.
func Meter(t testing.TB, s *Server, method string, arg []byte) (stop func() []time.Duration) {
	c, params := s.Dial(t), ListOf(mpack.AppendRaw(nil, ""), arg)
	ctx, cancel := context.WithCancel(t.Context())
	var took []time.Duration
	var calling sync.WaitGroup
	t.Cleanup(calling.Wait)
	calling.Go(func() {
		for ; ctx.Err() == nil || len(took) == 0; time.Sleep(2 * time.Millisecond) {
			began := time.Now()
			_, err := c.Call(t.Context(), method, params)
			took = append(took, time.Since(began))
			if err != nil {
				t.Errorf("%s: %v", method, err)
				return
			}
		}
	})
	return func() []time.Duration {
		cancel()
		calling.Wait()
		slices.Sort(took)
		return took
	}
}
