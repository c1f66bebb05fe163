package ensemble

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/internal/childenv"
)

// memberProcess is a child process that runs an etcd member.
type memberProcess struct {
	cmd *exec.Cmd

	// secret is what the parent process sends first on a connection to the member, so that the member accepts calls
	// that it refuses from other clients.
	secret string
	input  io.Closer // closing it stops the member

	// stopping is set once the parent process has asked the member to stop.
	stopping atomic.Bool
	done     chan struct{} // closed when the process has ended
	err      error         // why the process failed; set before done is closed
	started  time.Time
}

// startMemberProcess starts an etcd member in a child process, which ends when this process does. The child inherits
// lock, the locked file of the member's directory, and listener, the socket of its client port.
func startMemberProcess(l launchSpec, lock, listener *os.File, logger *slog.Logger) (*memberProcess, error) {
	// Prefer /proc/self/exe, which still names this program after an upgrade has replaced its file.
	self := "/proc/self/exe"
	if _, err := os.Stat(self); err != nil {
		if self, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("start the member: %w", err)
		}
	}
	text, err := json.Marshal(l)
	if err != nil {
		return nil, fmt.Errorf("start the member: %w", err)
	}
	c := &memberProcess{secret: l.Secret, done: make(chan struct{}), started: time.Now()}
	c.cmd = &exec.Cmd{
		Path:       self,
		Args:       []string{processName, l.Slot.String(), "for", l.Process.Program, "pid", fmt.Sprint(l.Process.PID)},
		Env:        childenv.Filter(os.Environ()),
		ExtraFiles: []*os.File{lock, listener},
		// The member gets its own process group, so that Ctrl-C does not stop it. After Ctrl-C, the parent process
		// still needs the member in order to leave the cluster.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	out := &logRelay{logger: logger, memberStopping: &c.stopping}
	var stderr panicRecorder
	c.cmd.Stdout, c.cmd.Stderr = out, &stderr
	input, err := c.cmd.StdinPipe()
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the member: %w", err)
	}
	c.input = input
	_, err = input.Write(append(text, '\n'))
	go func() {
		defer close(c.done)
		if ended := c.cmd.Wait(); ended != nil || err != nil || !c.stopping.Load() {
			c.err = explainExit(ended, out, stderr.message())
		}
	}()
	return c, nil
}

// explainExit returns the error that says why a member's process has ended. The parameter ended is the result of
// waiting for the process, and panicked is the first line of its panic, if any. If the member panicked before it had
// verified its data, the data counts as damaged, and the result is a *damageError.
func explainExit(ended error, log *logRelay, panicked string) error {
	log.mu.Lock()
	defer log.mu.Unlock()
	reason := cmp.Or(panicked, log.lastError)
	var exit *exec.ExitError
	panickedOnData := panicked != "" && !log.dataVerified
	if errors.As(ended, &exit) && (exit.ExitCode() == exitDamaged || panickedOnData) {
		return &damageError{errors.New(strings.TrimPrefix(reason, damagePrefix))}
	}
	if ended == nil {
		ended = errors.New("exit status 0")
	}
	return fmt.Errorf("the member ended (%w): %s", ended, reason)
}

// stop stops the member, and waits until its process has ended. The lock on the member's directory, which both
// processes have shared, is then held by the parent process alone.
func (c *memberProcess) stop() {
	c.stopping.Store(true)
	c.input.Close()
	select {
	case <-c.done:
	case <-time.After(stopTimeout + time.Second):
		_ = c.cmd.Process.Kill() // fails if the process has just ended
		<-c.done
	}
}

// logRelay writes a member's log, which it receives as JSON, to the log of this
// process.
type logRelay struct {
	logger *slog.Logger

	// memberStopping is set while the member is being stopped. Its expected connection errors are then logged at debug
	// level.
	memberStopping *atomic.Bool

	mu sync.Mutex

	// partialLine holds the beginning of a line whose end has not arrived yet.
	partialLine []byte

	// lastError is the message of the member's last error entry.
	lastError string

	// dataVerified is set once the member has logged that its data is intact.
	dataVerified bool
}

// Attributes in the member's log entries that the hosting process evaluates.
const (
	reasonKey   = "reason"   // the entry says why the member ends
	verifiedKey = "verified" // the member has verified its data
)

const maxLogLine = 64 << 10

func (r *logRelay) Write(text []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.partialLine = append(r.partialLine, text...)
	for {
		line, rest, complete := bytes.Cut(r.partialLine, []byte{'\n'})
		if !complete {
			break
		}
		r.log(line)
		r.partialLine = rest
	}
	if len(r.partialLine) > maxLogLine {
		r.partialLine = nil
	}
	return len(text), nil
}

func (r *logRelay) log(line []byte) {
	var entry map[string]any
	if json.Unmarshal(line, &entry) != nil {
		return
	}
	var level slog.Level
	text, _ := entry[slog.LevelKey].(string)
	if level.UnmarshalText([]byte(text)) != nil {
		return
	}
	message, _ := entry[slog.MessageKey].(string)
	r.dataVerified = r.dataVerified || entry[verifiedKey] != nil
	delete(entry, slog.TimeKey)
	delete(entry, slog.LevelKey)
	delete(entry, slog.MessageKey)
	if level >= slog.LevelError {
		r.lastError = message
		if cause, ok := entry["error"].(string); ok {
			r.lastError += ": " + cause
		}
	}
	// Log the member's errors as warnings. If one of them ends the member, it is logged as an error after the exit.
	level = min(level, slog.LevelWarn)
	if r.memberStopping.Load() || entry[reasonKey] != nil {
		level = slog.LevelDebug
	}
	attrs := make([]slog.Attr, 0, len(entry))
	for key, value := range entry {
		attrs = append(attrs, slog.Any(key, value))
	}
	r.logger.LogAttrs(context.Background(), level, message, attrs...)
}

// panicRecorder records the beginning of a process's standard error, where Go's
// runtime reports a panic.
type panicRecorder struct{ text []byte }

func (r *panicRecorder) Write(text []byte) (int, error) {
	if room := 4096 - len(r.text); room > 0 {
		r.text = append(r.text, text[:min(room, len(text))]...)
	}
	return len(text), nil
}

// message returns the first line of a panic, or "".
func (r *panicRecorder) message() string {
	for line := range strings.Lines(string(r.text)) {
		if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			return strings.TrimSpace(line)
		}
	}
	return ""
}
