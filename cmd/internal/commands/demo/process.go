package demo

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// process is a server or a proxy. It leads a Unix session, which also contains its etcd member.
type process struct {
	*exec.Cmd
	log  string
	done chan struct{}
	err  error // how it ended, once done is closed
}

// startProcess starts a command, and appends its output to a file.
func startProcess(cmd *exec.Cmd, logFile string) (*process, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Args[0], err)
	}
	defer log.Close() // the process has its own descriptor
	cmd.Stdout, cmd.Stderr = log, log
	// ^C on the terminal must only stop this process, which then stops the others.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Args[0], err)
	}
	p := &process{Cmd: cmd, log: logFile, done: make(chan struct{})}
	go func() {
		p.err = p.Wait()
		close(p.done)
	}()
	return p, nil
}

func (p *process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// kill sends SIGKILL to the process and its children, and returns their ids.
func (p *process) kill() (pids []string, err error) {
	if p.ended() {
		return nil, nil
	}
	// The process must not restart its member, and the member must not notice that the process ends.
	_ = p.Process.Signal(syscall.SIGSTOP) // it may have just ended
	pids = []string{strconv.Itoa(p.Process.Pid)}
	all, err := processIDs()
	for _, text := range all {
		pid, invalid := strconv.Atoi(text)
		if invalid != nil || pid == p.Process.Pid {
			continue
		}
		if session, _ := unix.Getsid(pid); session == p.Process.Pid && syscall.Kill(pid, syscall.SIGKILL) == nil {
			pids = append(pids, text)
		}
	}
	_ = p.Process.Kill()
	<-p.done
	return pids, err
}

// processIDs returns the ids of all processes, possibly among other names.
func processIDs() (ids []string, err error) {
	entries, _ := os.ReadDir("/proc") // macOS has no /proc, and containers may have no ps
	for _, e := range entries {
		ids = append(ids, e.Name())
	}
	if len(ids) > 0 {
		return ids, nil
	}
	out, err := exec.Command("/bin/ps", "-A", "-o", "pid=").Output()
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	return strings.Fields(string(out)), nil
}

// pause stops a server that will be started again.
func (p *process) pause() error {
	_ = p.Process.Signal(syscall.SIGINT) // it may have ended already
	select {
	case <-p.done:
		return p.err
	case <-time.After(stepTimeout):
		return errors.New("it does not end")
	}
}
