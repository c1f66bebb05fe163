package visor

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// runScript starts a shell as a child. If polled is set, it has no pidfd, as on systems other than Linux.
func runScript(t *testing.T, script string, polled bool) *childProcess {
	t.Helper()
	need.Tools(t, "sh")
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Fatal(err)
	}

	p, err := startProcess(sh, &serverSpec{Args: []string{"sh", "-c", script}}, nil, os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.closeHandles)

	if polled && p.pidfd != nil {
		p.pidfd.close()
		p.pidfd = nil
	}
	return p
}

func TestExitOfChild(t *testing.T) {
	for script, want := range map[string]exitInfo{
		"exit 0":        {exitedZero: true, text: "exit status 0"},
		"exit 1":        {text: "exit status 1"},
		"exit 255":      {text: "exit status 255"},
		"kill -KILL $$": {text: "signal: killed"},
		"kill -TERM $$": {text: "signal: terminated"},
	} {
		for _, polled := range []bool{false, true} {
			p := runScript(t, script, polled)
			got, err := p.wait(t.Context())
			if err != nil || got.exitedZero != want.exitedZero || got.text != want.text {
				t.Errorf("%s, polled %v: got %+v, %v, want %+v", script, polled, got, err, want)
			}
			if err := p.signal(syscall.SIGKILL); err != nil {
				t.Errorf("%s, polled %v: a signal after its end: %v", script, polled, err)
			}
		}
	}
}

// An agent can stop waiting for a child, which continues.
func TestCanceledWait(t *testing.T) {
	for _, polled := range []bool{false, true} {
		p := runScript(t, "kill -STOP $$", polled)
		ctx, cancel := context.WithTimeout(t.Context(), 2*processPollPeriod)
		_, err := p.wait(ctx)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("polled %v: wait returns %v while the child exists", polled, err)
		}

		if err := p.signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if _, err := syscall.Wait4(p.pid, nil, 0, nil); err != nil {
			t.Errorf("polled %v: the child was reaped: %v", polled, err)
		}
	}
}
