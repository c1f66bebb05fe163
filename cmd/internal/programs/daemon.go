package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/term"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
)

// A running Go program cannot fork itself, so a daemon is a new process of this
// program. It reports to the process that started it, through a pipe, whether
// it could start.

const (
	// reportVariable is set in the environment of a daemon.
	reportVariable = "JUBATUS_REPORT"

	// commandVariable has the command for "jubatus status" in the environment of a daemon of "jubatus serve".
	commandVariable = "JUBATUS_COMMAND"

	// reportFile is the pipe's descriptor in a daemon.
	reportFile = 3
)

// report is the result of starting a daemon.
type report struct {
	Outcome outcome `json:"outcome"`
	Reason  string  `json:"reason,omitempty"`

	pid int // the daemon's process id, if it continues to run
}

// stopHint tells the user how to stop a daemon.
func stopHint(pid, port int) string {
	return fmt.Sprintf("It runs in the background as process %d. Stop it with: jubatus stop %d\n", pid, port)
}

type outcome string

const (
	serving outcome = "serving"
	waiting outcome = "waiting" // the daemon is waiting, for example for machines that have not been started
	failed  outcome = "failed"
)

// detach starts this program as a daemon, under the same name, in a new session
// without a terminal and with / as its working directory, and waits for its
// report. args must not contain relative paths. If ctx is done before the
// report arrives, the daemon is stopped.
func detach(ctx context.Context, program string, args []string, env []string) (report, error) {
	self, err := os.Executable()
	if err != nil {
		return report{}, fmt.Errorf("find own executable: %w", err)
	}
	paths, err := coordination.FileVariables()
	if err != nil {
		return report{}, err
	}
	in, out, err := os.Pipe()
	if err != nil {
		return report{}, fmt.Errorf("make a pipe: %w", err)
	}
	defer in.Close()
	daemon := exec.Cmd{
		Path:        self,
		Args:        append([]string{program}, args...),
		Env:         slices.Concat(os.Environ(), paths, env, []string{reportVariable + "=1"}),
		Dir:         "/",
		ExtraFiles:  []*os.File{out}, // the first one is reportFile
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	err = daemon.Start()
	out.Close()
	if err != nil {
		return report{}, fmt.Errorf("start in the background: %w", err)
	}
	stop := context.AfterFunc(ctx, func() {
		_ = daemon.Process.Signal(syscall.SIGTERM) // it may have ended already
	})
	defer stop()
	var r report
	missing := json.NewDecoder(in).Decode(&r)
	if missing == nil && r.Outcome != failed {
		r.pid = daemon.Process.Pid
		if err := daemon.Process.Release(); err != nil {
			return report{}, fmt.Errorf("leave the background process: %w", err)
		}
		return r, nil
	}
	_ = daemon.Wait() // the exit code is in ProcessState
	if missing != nil {
		r = report{Outcome: failed, Reason: "the process ended during start-up: " + daemon.ProcessState.String()}
	}
	return r, nil
}

// starter is the process that started this one as a daemon and waits for a
// report. It is nil in processes that are not daemons.
type starter struct{ pipe *os.File }

// newStarter returns the process to report to, if there is one.
func newStarter() *starter {
	if os.Getenv(reportVariable) == "" {
		return nil
	}
	// Processes started by this one must not report.
	os.Unsetenv(reportVariable)
	syscall.CloseOnExec(reportFile)
	return &starter{os.NewFile(reportFile, "report")}
}

// report sends a report. Calls after the first have no effect.
func (s *starter) report(o outcome, reason string) {
	if s == nil || s.pipe == nil {
		return
	}
	_ = json.NewEncoder(s.pipe).Encode(report{Outcome: o, Reason: reason}) // fails if that process has ended
	s.pipe.Close()
	s.pipe = nil
}

// background starts the program as a daemon and waits until it is ready.
func (p *process) background() error {
	if p.LogConfig == "" && p.LogFile == "" && term.IsTerminal(int(os.Stderr.Fd())) {
		p.logger.Warn("server logs will be lost because started in daemon mode without log config specified")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	env := []string{pidVariable + "=" + pid()}
	if p.listed != nil {
		env = append(env, commandVariable+"="+p.listed().Command)
	}
	r, err := detach(ctx, p.program, p.options.Args("daemon"), env)
	switch p.daemonPID = r.pid; {
	case err != nil:
		return p.fatal(err)
	case r.Outcome == failed:
		return p.fail(p.prefix()+": "+strings.TrimSpace(r.Reason), 1)
	case r.Outcome == waiting:
		fmt.Fprintf(p.stderr, "%s: not serving yet, continues in the background: %s\n", p.program, r.Reason)
	}
	return nil
}
