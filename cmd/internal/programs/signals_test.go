package programs

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// SIGINT pauses a server, and SIGTERM makes it leave.
func TestStopCause(t *testing.T) {
	for signal, want := range map[syscall.Signal]error{syscall.SIGINT: daemon.ErrPause, syscall.SIGTERM: context.Canceled} {
		err := untilSignal(func(ctx context.Context) error {
			if err := syscall.Kill(os.Getpid(), signal); err != nil {
				return err
			}
			<-ctx.Done()
			return context.Cause(ctx)
		}, slog.New(slog.DiscardHandler), nil)
		if !errors.Is(err, want) {
			t.Errorf("%v: the cause is %v, want %v", signal, err, want)
		}
	}
}

func TestSignalDuringTheStartIsNoReason(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		var stderr strings.Builder
		r := Server{Type: "stat", Stdout: io.Discard, Stderr: &stderr}.declare()
		r.listed = func() running.Process { return running.Process{} } // as in "jubatus serve"
		r.reportFailure(&daemon.ExitError{Code: 1, Message: "stopped during start-up", Err: stopCause(signal)})
		if !strings.HasSuffix(stderr.String(), ": stopped during start-up\n") {
			t.Errorf("%v: %q", signal, &stderr)
		}
	}
}
