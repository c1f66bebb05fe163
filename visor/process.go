package visor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// processPollPeriod is how often a process is polled on systems without pidfds.
const processPollPeriod = 50 * time.Millisecond

// childProcess is the process of a child. If a previous agent started it, this agent is
// not its parent.
type childProcess struct {
	pid       int
	startTime uint64

	// cmd is nil if a previous agent has started the process.
	cmd *exec.Cmd

	// pidfd is nil on systems without pidfds.
	pidfd *pidfd

	mu sync.Mutex

	// reaped is set once the exit status is collected. After that, pid may belong to another process and must not be
	// signaled.
	reaped bool
}

// startProcess starts a server in a session of its own, so that signals to the agent's
// session do not reach it.
func startProcess(executable string, s *serverSpec, env []string, out *os.File) (*childProcess, error) {
	cmd := &exec.Cmd{
		Path: executable, Args: s.Args, Env: env,
		Stdout: out, Stderr: out,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", s.logName(), err)
	}
	p := &childProcess{pid: cmd.Process.Pid, cmd: cmd, pidfd: openPidfd(cmd.Process.Pid)}
	// The start time is certainly that of this process, because its id cannot be reused until the agent has reaped it.
	p.startTime, _ = startTime(p.pid)
	return p, nil
}

// findProcess returns the process that a previous agent started for c, or nil if it has ended. It checks the start time
// and the command line, because another process may have the id now.
func findProcess(c *child) *childProcess {
	pid := c.PID
	if pid == 0 {
		// The previous agent ended before it recorded the process id, so search by the command line.
		pid = findProcessByArgs(c.Args)
	}
	if pid <= 0 {
		return nil
	}

	// Open the pidfd before the checks. Otherwise the id could be reused in between, and the pidfd would refer to
	// another process.
	p := &childProcess{pid: pid, pidfd: openPidfd(pid)}
	startTime, err := startTime(pid)
	if err != nil || c.PID != 0 && startTime != c.StartTime || !runsCommand(pid, c.Args) {
		p.closeHandles()
		return nil
	}
	p.startTime = startTime
	return p
}

// wait waits until the process has ended or ctx is done, and returns how it has
// ended. It must be called only once.
func (p *childProcess) wait(ctx context.Context) (exitInfo, error) {
	if p.pidfd != nil {
		if err := p.pidfd.wait(ctx); err != nil {
			return exitInfo{}, err
		}
	}

	ticker := time.NewTicker(processPollPeriod)
	defer ticker.Stop()
	for {
		if how, ended := p.poll(); ended {
			return how, nil
		}
		if !wait.For(ctx, ticker.C) {
			return exitInfo{}, ctx.Err()
		}
	}
}

// poll reports whether the process has ended, and how. It reaps a child of this agent.
// Cmd.Wait is of no use here: it cannot be canceled, and a child may outlive its agent.
func (p *childProcess) poll() (how exitInfo, ended bool) {
	if p.cmd == nil {
		return exitInfo{text: "ended; the exit status is unknown"}, !isAlive(p.pid, p.startTime)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	var status syscall.WaitStatus
	pid, err := syscall.Wait4(p.pid, &status, syscall.WNOHANG, nil)
	if pid == 0 || errors.Is(err, syscall.EINTR) {
		return exitInfo{}, false
	}

	p.reaped = true
	if err != nil {
		return exitInfo{text: "wait: " + err.Error()}, true
	}
	return exitInfoFromWaitStatus(status), true
}

// exitInfoFromWaitStatus describes the status of a process that has ended, in the words of os.ProcessState.
func exitInfoFromWaitStatus(status syscall.WaitStatus) exitInfo {
	if status.Exited() {
		return exitInfo{exitedZero: status.ExitStatus() == 0, text: fmt.Sprint("exit status ", status.ExitStatus())}
	}

	text := "signal: " + status.Signal().String()
	if status.CoreDump() {
		text += " (core dumped)"
	}
	return exitInfo{text: text}
}

// signal sends a signal. It is no error if the process has ended.
func (p *childProcess) signal(s syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	var err error
	switch {
	case p.reaped:
	case p.pidfd != nil:
		err = p.pidfd.signal(s)
	case p.cmd != nil:
		err = p.cmd.Process.Signal(s)
	case isAlive(p.pid, p.startTime):
		err = syscall.Kill(p.pid, s)
	}
	if errors.Is(err, os.ErrProcessDone) || errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// closeHandles frees the agent's handles of the process, which may continue to run.
func (p *childProcess) closeHandles() {
	if p.pidfd != nil {
		p.pidfd.close()
	}
	if p.cmd != nil {
		p.cmd.Process.Release() //nolint:errcheck // it only frees the struct
	}
}
