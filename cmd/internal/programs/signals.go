package programs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// signalNames are the signals that programs react to.
var signalNames = map[os.Signal]string{
	syscall.SIGTERM: "SIGTERM",
	syscall.SIGINT:  "SIGINT",
	syscall.SIGHUP:  "SIGHUP",
}

// stopCause returns the cause with which a signal cancels a program's context. After SIGINT, a
// server stays in its cluster's roster; after SIGTERM, it leaves.
func stopCause(s os.Signal) error {
	if s == syscall.SIGINT {
		return daemon.ErrPause
	}
	return context.Canceled
}

// untilSignal runs work and stops it on the first SIGTERM or SIGINT; further
// ones have no effect. On SIGHUP, it calls reopen.
func untilSignal(work func(context.Context) error, logger *slog.Logger, reopen func() error) error {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	defer signal.Stop(signals)
	signal.Ignore(syscall.SIGPIPE)

	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	done := make(chan error, 1)
	go func() { done <- work(ctx) }()
	for {
		select {
		case err := <-done:
			return err
		case s := <-signals:
			if s != syscall.SIGHUP && ctx.Err() != nil {
				continue
			}
			logger.Info("caught " + signalNames[s])
			if s != syscall.SIGHUP {
				cancel(stopCause(s))
				continue
			}
			if err := reopen(); err != nil {
				logger.Error(err.Error())
			}
		}
	}
}

// reload logs the message reopening, and then reloads the log's configuration and reopens its files. If the
// message is empty, it does nothing.
func reload(log *logging.Log, logger *slog.Logger, reopening string) error {
	if reopening == "" {
		return nil
	}
	logger.Info(reopening)
	if err := log.Reload(); errors.Is(err, logging.ErrEmpty) {
		return errors.New("invalid log configuration; reload aborted")
	} else if err != nil {
		return fmt.Errorf("reload aborted: %w", err)
	}
	return nil
}
