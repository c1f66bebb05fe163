package programs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// exitUnlogged is the exit code for errors before the log is opened.
const exitUnlogged = 255

// fail prints why the process does not start, and returns the error with the
// exit code.
func (p *process) fail(text string, code int) error {
	fmt.Fprintln(p.stderr, text)
	p.printed = true
	return &daemon.ExitError{Code: code, Message: text}
}

// quick reports whether the process is "jubatus serve", or its daemon.
func (p *process) quick() bool { return p.listed != nil && p.up == nil }

// prefix returns the prefix for messages on standard error.
func (p *process) prefix() string {
	if p.quick() {
		return "jubatus serve"
	}
	return p.program
}

// reportFailure sends a fatal error to the parent process or to standard error, because the log may be a file.
func (p *process) reportFailure(exit *daemon.ExitError) {
	reason := exit.Message
	bySignal := errors.Is(exit, daemon.ErrPause) || errors.Is(exit, context.Canceled) // such a cause explains nothing
	if p.quick() && exit.Err != nil && !bySignal {
		reason = configs.Explain(exit.Err).Error()
	}

	// The original's programs log to the terminal by default, so the user has seen the reason. "jubatus serve" explains it further.
	logIsRedirected := p.LogFile != "" || p.LogConfig != ""
	needsPrinting := p.quick() || logIsRedirected
	if p.up != nil || p.starter != nil {
		p.report(failed, reason)
	} else if needsPrinting && !p.printed {
		fmt.Fprintln(p.stderr, p.prefix()+": "+strings.TrimSpace(reason))
	}
}

// unlogged is like fail for errors before the log is opened.
func (p *process) unlogged(err error) error {
	return p.fail("exception in main thread: "+config.Diagnostic(err), exitUnlogged)
}

// usageError is like fail for errors in a command line that could be parsed.
func (p *process) usageError(text string) error {
	if p.listed != nil { // "jubatus serve" and "jubatus up" have another usage text
		return &daemon.ExitError{Code: 1, Message: text}
	}
	return p.fail(text+"\n"+p.options.Usage(), 1)
}

// fatal logs an error that ends the process.
func (p *process) fatal(err error) error {
	return daemon.Fatal(p.logger, "exception in main thread: "+config.Diagnostic(err), err)
}

// identify determines the addresses of the process.
func (p *process) identify() error {
	var err error
	switch {
	case p.ListenAddr != "":
		p.addr, p.bind = p.ListenAddr, p.ListenAddr
	case p.ListenIf != "":
		if p.addr, err = interfaceAddr(p.ListenIf); err != nil {
			return p.unlogged(err)
		}
		p.bind = p.addr
	default:
		if p.addr, err = defaultAddr(); err != nil {
			return p.unlogged(err)
		}
		p.bind = daemon.AllIPv4
	}
	if p.Advertise != "" {
		p.addr = p.Advertise
	}
	if ip, err := netip.ParseAddr(p.addr); !p.restricted() && (err != nil || ip.Is6()) {
		p.bind = daemon.All
	}
	return nil
}

// restricted reports whether the options say where to listen.
func (p *process) restricted() bool {
	return p.ListenAddr != "" || p.ListenIf != ""
}

// resolve makes a path absolute and resolves symbolic links. An empty path
// stays empty.
func resolve(path *string) error {
	if *path == "" {
		return nil
	}
	absolute, err := filepath.Abs(*path)
	if err == nil {
		absolute, err = filepath.EvalSymlinks(absolute)
	}
	if err != nil {
		return &config.FileError{Path: *path, Err: config.RuntimeError("Failed to get realpath"), Cause: err}
	}
	*path = absolute
	return nil
}

// writable returns an error, worded as in the C library, if files cannot be
// created in a directory. An empty path is valid.
func writable(dir string) error {
	if dir == "" {
		return nil
	}
	info, err := os.Stat(dir)
	switch {
	case err != nil:
		return errors.New(errno.Text(err))
	case !info.IsDir():
		return errors.New(errno.Text(syscall.ENOTDIR))
	}
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return errors.New(errno.Text(err))
	}
	return nil
}

// appendable returns an error if a file can neither be written nor created. An empty path is valid, and so is a
// path whose directory is created together with the directory in planned.
func appendable(path, planned string) error {
	if path == "" {
		return nil
	}
	dir := filepath.Dir(path)
	if _, err := os.Stat(dir); err != nil && contains(dir, planned) {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return writable(dir)
	}
	if info.IsDir() {
		return errors.New(errno.Text(syscall.EISDIR))
	}
	if err := unix.Access(path, unix.W_OK); err != nil {
		return errors.New(errno.Text(err))
	}
	return nil
}

// contains reports whether path is dir or is within it. It is false for an empty path.
func contains(dir, path string) bool {
	absoluteDir, dirErr := filepath.Abs(dir)
	absolute, pathErr := filepath.Abs(path)
	relative, err := filepath.Rel(absoluteDir, absolute)
	return path != "" && cmp.Or(dirErr, pathErr, err) == nil && filepath.IsLocal(relative)
}
