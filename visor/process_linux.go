package visor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/internal/files"
)

// pidfd is a file descriptor of a process. Unlike the id, it never refers to
// another process.
type pidfd struct{ f *os.File }

// openPidfd returns a pidfd for pid, or nil if the kernel has no pidfds or the process does not exist.
func openPidfd(pid int) *pidfd {
	fd, err := unix.PidfdOpen(pid, unix.PIDFD_NONBLOCK)
	if err != nil {
		return nil
	}
	f := os.NewFile(uintptr(fd), "pidfd")

	// Setting a deadline fails if the descriptor cannot be polled, and then wait could not be canceled.
	if f.SetReadDeadline(time.Time{}) != nil {
		f.Close()
		return nil
	}
	return &pidfd{f}
}

// wait waits until the process has ended, though not until it is reaped.
func (s *pidfd) wait(ctx context.Context) error {
	conn, err := s.f.SyscallConn()
	if err != nil {
		return fmt.Errorf("wait for process: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { s.f.SetReadDeadline(time.Now()) }) //nolint:errcheck // openPidfd has checked that deadlines work
	defer stop()
	err = conn.Read(func(fd uintptr) bool {
		fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, 0)
		return n > 0 || err != nil && !errors.Is(err, unix.EINTR)
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

func (s *pidfd) signal(sig syscall.Signal) error {
	conn, err := s.f.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	if err := conn.Control(func(fd uintptr) { failed = unix.PidfdSendSignal(int(fd), sig, nil, 0) }); err != nil {
		return err
	}
	return failed
}

func (s *pidfd) close() { s.f.Close() }

// readProcStat returns the fields of /proc/PID/stat that follow the name of the process: state, parent, and so on.
func readProcStat(pid int) ([]string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, err
	}
	// The name is in parentheses and may contain any characters.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 20 {
		return nil, fmt.Errorf("process %d: unknown form of stat", pid)
	}
	return fields, nil
}

// startTime returns when a process was started, in clock ticks since the boot.
func startTime(pid int) (uint64, error) {
	fields, err := readProcStat(pid)
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(fields[19], 10, 64)
}

// isAlive reports whether process pid is running and was started at startTime.
func isAlive(pid int, startTime uint64) bool {
	fields, err := readProcStat(pid)
	return err == nil && fields[0] != "Z" && fields[0] != "X" && fields[19] == strconv.FormatUint(startTime, 10)
}

// runsCommand reports whether process pid is running, belongs to this user, and has the command line args.
func runsCommand(pid int, args []string) bool {
	fields, err := readProcStat(pid)
	if err != nil || fields[0] == "Z" || fields[0] == "X" {
		return false
	}
	info, err := os.Stat(fmt.Sprintf("/proc/%d", pid))
	if err != nil {
		return false
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); !ok || int(owner.Uid) != os.Geteuid() {
		return false
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && len(text) > 0 && slices.Equal(strings.Split(string(text[:len(text)-1]), "\x00"), args)
}

// findProcessByArgs returns the id of this user's process with the command line args, or 0. It ignores other network
// namespaces, where a container can run the same command line for another agent.
func findProcessByArgs(args []string) int {
	own := networkNamespace("/proc/self")
	for _, entry := range files.Glob("/proc", "[0-9]*") {
		if pid, err := strconv.Atoi(filepath.Base(entry)); err == nil && runsCommand(pid, args) && networkNamespace(entry) == own {
			return pid
		}
	}
	return 0
}

// networkNamespace identifies the network namespace of a process, given its directory in /proc.
func networkNamespace(process string) string {
	name, err := os.Readlink(filepath.Join(process, "ns", "net"))
	if err != nil {
		return ""
	}
	return name
}

// bootID returns an id that changes when the machine boots.
func bootID() string {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// discardPrefix frees the disk space of a file's first n bytes. The file keeps its
// length, so that a process can append to it.
func discardPrefix(f *os.File, n int64) error {
	return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, n)
}

// firstKeptOffset returns an offset in f before which all bytes have been discarded.
func firstKeptOffset(f *os.File) int64 {
	at, err := f.Seek(0, unix.SEEK_DATA)

	// ENXIO means that the file has nothing but discarded bytes, so continue at its end.
	if errors.Is(err, unix.ENXIO) {
		at, err = f.Seek(0, io.SeekEnd)
	}
	if err != nil {
		return 0
	}
	return at
}
