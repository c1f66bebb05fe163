// Package stream lets a command that reads or writes a file also take "-", pipes and devices. The data
// pass through a temporary file, so the command can seek, and writes nothing unless it succeeds.
package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Interruptible returns a context that SIGINT, SIGTERM and SIGHUP cancel, so that a command can remove its
// temporary files. SIGHUP stays ignored under nohup. Writing to a closed pipe no longer ends the process.
func Interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	signal.Ignore(syscall.SIGPIPE)
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	return signal.NotifyContext(ctx, signals...)
}

// Read calls read with the path of a regular file that has the content of the named input. The file may
// be removed when read returns. Errors mention the input instead of that file.
func Read(ctx context.Context, name string, read func(path string) error) error {
	in := os.Stdin
	switch info, err := os.Stat(name); {
	case name == "-", name == "/dev/stdin":
		name = "standard input"
	case err != nil, info.Mode().IsRegular():
		return read(name)
	case info.Mode()&os.ModeNamedPipe == 0:
		return fmt.Errorf("%s is neither a file nor a pipe", name)
	default:
		if in, err = open(ctx, name, os.O_RDONLY); err != nil {
			return err
		}
		defer in.Close()
	}
	if term.IsTerminal(int(in.Fd())) {
		return fmt.Errorf("%s is a terminal: redirect it, or name a file", name)
	}
	return withTemporary(name, func(path string) error {
		if err := spool(ctx, in, path); err != nil {
			return fmt.Errorf("copy %s to %s, which TMPDIR selects: %w", name, os.TempDir(), err)
		}
		return read(path)
	})
}

// spool copies an input to a new file. It leaves half of the free space to the servers on that disk.
func spool(ctx context.Context, in io.Reader, path string) error {
	free, total, err := files.Space(filepath.Dir(path))
	if err != nil {
		return err
	}
	if total > 0 {
		in = io.LimitReader(in, free/2+1)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, files.Private)
	if err != nil {
		return err
	}
	n, err := await(ctx, func() (int64, error) { return io.Copy(f, struct{ io.Reader }{in}) })
	if err == nil && total > 0 && n > free/2 {
		err = errors.New("it needs more than half of the free space")
	}
	return errors.Join(err, f.Close())
}

// Is reports whether the named output is a stream, rather than a file to replace. If so, a command must print its
// messages to standard error.
func Is(name string) bool {
	info, err := os.Stat(name)
	return isStdout(name) || strings.HasPrefix(name, "/dev/fd/") || strings.HasPrefix(name, "/proc/self/fd/") || name == "/dev/stderr" ||
		err == nil && !info.Mode().IsRegular()
}

func isStdout(name string) bool { return name == "-" || name == "/dev/stdout" }

// Name returns the name of an output for messages.
func Name(name string) string {
	if isStdout(name) {
		return "to standard output"
	}
	return name
}

// Write calls write with the path at which to create a file. If the named output is a stream, it gets the
// content of that file after write has succeeded.
func Write(ctx context.Context, name string, write func(path string) error) (err error) {
	if !Is(name) {
		return write(name)
	}
	out := os.Stdout
	if isStdout(name) {
		name = "standard output"
	} else {
		// A pipe is opened first, so that its reader sees the end even if write fails.
		if out, err = open(ctx, name, os.O_WRONLY|os.O_APPEND); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, out.Close()) }()
	}
	if term.IsTerminal(int(out.Fd())) {
		return fmt.Errorf("%s is a terminal, and the data are binary: redirect it, or name a file", name)
	}
	return withTemporary(name, func(path string) error {
		if err := write(path); err != nil {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		if _, err := await(ctx, func() (int64, error) { return io.Copy(struct{ io.Writer }{out}, f) }); err != nil {
			return fmt.Errorf("%s is incomplete: %w", name, err)
		}
		return nil
	})
}

// withTemporary calls f with a path in a private directory, which it then removes. Errors mention name instead of that path.
func withTemporary(name string, f func(path string) error) error {
	dir, err := os.MkdirTemp("", "jubatus-stream")
	if err != nil {
		return fmt.Errorf("%s needs a temporary file; TMPDIR selects its directory: %w", name, err)
	}
	path := filepath.Join(dir, "data")
	if err = f(path); err != nil && strings.Contains(err.Error(), path) {
		err = errors.New(strings.ReplaceAll(err.Error(), path, name))
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// open opens a file, which for a named pipe waits for the other end.
func open(ctx context.Context, name string, flag int) (*os.File, error) {
	return await(ctx, func() (*os.File, error) { return os.OpenFile(name, flag|syscall.O_NOCTTY, 0) })
}

// await returns the result of a blocking system call, unless the context ends first. The call then ends
// with the process.
func await[T any](ctx context.Context, call func() (T, error)) (none T, _ error) {
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = call()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}
