// Package running records the processes of "jubatus serve" and "jubatus up", so that "jubatus status" and
// "jubatus stop" find them.
//
// Each process has a file in the user's state directory, on which it holds a POSIX lock until it
// exits. The kernel reports the holder of a lock, so a stale file never identifies another process.
package running

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Process describes a process. Its ports are in the file's name, which a full disk can usually still store.
type Process struct {
	Port    int    `json:"-"` // the port for clients
	Agent   int    `json:"-"` // the port of its agent, or 0
	PID     int    `json:"-"`
	path    string // the path of its file
	Address string `json:"address"`
	Command string `json:"command"` // such as "serve classifier"
	Dir     string `json:"dir"`     // the directory with its data

	// A server of "jubatus up" is listed only while its agent does not run. Its Command is its model.
	Server  bool `json:"-"`
	Gateway int  `json:"gateway,omitempty"` // the port of a server's gateway

	// Only "jubatus serve" sets the following fields.
	Bind    string   `json:"bind,omitempty"`    // the address on which it listens
	Restart []string `json:"restart,omitempty"` // the arguments that start it again, without that address
}

// SameNode reports whether two processes belong to one "jubatus up".
func (p Process) SameNode(other Process) bool {
	switch {
	case p.Agent == 0 || other.Agent == 0:
		return false
	case p.Dir == "" || other.Dir == "": // a process that started on a full disk has recorded no directory
		return p.Agent == other.Agent
	}
	return p.Dir == other.Dir || p.Agent == other.Agent && p.Address == other.Address
}

// serverPrefix begins the name of a server's file.
const serverPrefix = "server-"

// nameFormat is the format of a file's name: the process id and both ports.
const nameFormat = "%d-%d-%d"

// held keeps the file of this process open, and so locked, until the process exits.
var held []*os.File

func directory() (string, error) {
	state, err := files.StateDir()
	return filepath.Join(state, "running"), err
}

// Record records this process. The process should call remove before it exits.
func Record(p Process) (remove func(), err error) {
	dir, err := directory()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return nil, err
	}
	List()                             //nolint:errcheck // it only removes stale files here, before this process has one
	f, err := os.CreateTemp(dir, ".*") // List would remove a file that is not locked yet
	if err != nil {
		return nil, err
	}
	json.NewEncoder(f).Encode(p) //nolint:errcheck // the name is enough to stop the process
	name := fmt.Sprintf(nameFormat, os.Getpid(), p.Port, p.Agent)
	if p.Server {
		name = serverPrefix + name
	}
	path := filepath.Join(dir, name)
	if err = unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	held = append(held, f)
	return func() { os.Remove(path) }, nil
}

// holder returns the process that has locked a file. Its id is not positive if it is on another
// machine, or in a namespace that this process cannot see.
func holder(f *os.File) (pid int, locked bool, err error) {
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	err = unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock)
	return int(lock.Pid), lock.Type != unix.F_UNLCK, err
}

// List returns the processes that run, sorted by port. It removes the files of those that have ended.
func List() (all []Process, err error) {
	dir, err := directory()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		name, server := strings.CutPrefix(e.Name(), serverPrefix)
		p := Process{Server: server, path: filepath.Join(dir, e.Name())}
		if _, err := fmt.Sscanf(name, nameFormat, &p.PID, &p.Port, &p.Agent); err != nil || !e.Type().IsRegular() {
			continue
		}
		switch runs, err := p.read(); {
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return nil, err
		case runs:
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b Process) int { return cmp.Or(a.Port-b.Port, strings.Compare(a.Address, b.Address)) })
	return Unsupervised(all), nil
}

// Unsupervised returns the processes without the servers whose agents run.
func Unsupervised(all []Process) []Process {
	return slices.DeleteFunc(slices.Clone(all), func(p Process) bool {
		return p.Server && slices.ContainsFunc(all, func(agent Process) bool { return !agent.Server && agent.SameNode(p) })
	})
}

// read completes a process from its file, and reports whether it runs here.
func (p *Process) read() (runs bool, err error) {
	f, err := os.Open(p.path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	pid, locked, err := holder(f)
	if err == nil && !locked {
		os.Remove(p.path)
	}
	json.NewDecoder(f).Decode(p) //nolint:errcheck // it is empty after a start on a full disk
	return err == nil && locked && pid > 0 && pid == p.PID, err
}

// Stop signals the process, and waits until it has ended.
func (p Process) Stop(limit time.Duration) error {
	f, err := os.Open(p.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	// On Linux, the handle keeps referring to the same process, even if its id is reused. The lock then shows that it
	// is the right one.
	process, err := os.FindProcess(p.PID)
	if err != nil {
		return err
	}
	signal := syscall.SIGTERM
	if p.Server {
		signal = syscall.SIGINT // SIGTERM would make the server leave its cluster for good
	}
	for end, signaled := time.Now().Add(limit), false; ; time.Sleep(20 * time.Millisecond) {
		switch pid, locked, err := holder(f); {
		case err != nil || !locked || pid != p.PID:
			return err
		case !signaled:
			if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
				return fmt.Errorf("process %d: %w", p.PID, err)
			}
			signaled = true
		case time.Now().After(end):
			return fmt.Errorf("process %d is still stopping after %v", p.PID, limit)
		}
	}
}
