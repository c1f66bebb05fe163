package programs

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/childenv"
)

// CheckpointCommand is the name of the hidden command that writes a checkpoint for a server.
const CheckpointCommand = "checkpoint"

// startCheckpoint runs this program as a child process, which writes a checkpoint in the state directory of the
// server with the given id, and waits for it.
func startCheckpoint(ctx context.Context, dir, id string) error {
	self := "/proc/self/exe" // works even if the executable has been replaced since the start
	if _, err := os.Stat(self); err != nil {
		if self, err = os.Executable(); err != nil {
			return fmt.Errorf("start a process: %w", err)
		}
	}
	cmd := exec.CommandContext(ctx, self)
	cmd.Args = []string{"jubatus", CheckpointCommand, dir, id}
	cmd.Env = childenv.Filter(os.Environ())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is only for the server
	var message strings.Builder
	cmd.Stderr = &message
	input, err := cmd.StdinPipe() // the pipe closes when this process ends, which the child notices
	if err != nil {
		return fmt.Errorf("start a process: %w", err)
	}
	defer input.Close() //nolint:errcheck // nothing is written
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(message.String()))
	}
	return nil
}
