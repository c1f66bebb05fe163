package programs

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"syscall"
	"testing"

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
