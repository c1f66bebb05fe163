package journal

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/internal/childenv"
)

const checkpointName = "checkpoint"

// StartCheckpoint starts this program as another process, which writes a checkpoint in a
// state directory for the server with the given id, and waits for it.
func StartCheckpoint(ctx context.Context, dir, id string) error {
	self := "/proc/self/exe" // the program may have been replaced since
	if _, err := os.Stat(self); err != nil {
		if self, err = os.Executable(); err != nil {
			return fmt.Errorf("start a process: %w", err)
		}
	}
	cmd := exec.CommandContext(ctx, self)
	cmd.Args = []string{"jubatus", checkpointName, dir, id}
	cmd.Env = childenv.Filter(os.Environ())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is only for the server
	var message strings.Builder
	cmd.Stderr = &message
	input, err := cmd.StdinPipe() // which closes when this process ends
	if err != nil {
		return fmt.Errorf("start a process: %w", err)
	}
	defer input.Close() //nolint:errcheck // nothing is written
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(message.String()))
	}
	return nil
}

// CheckpointCommand returns the command that such a process runs.
func CheckpointCommand() *cli.Command {
	return command.New(command.Spec{
		Name:       checkpointName,
		Usage:      "used by servers to write a checkpoint",
		Hidden:     true,
		Args:       "DIR ID",
		DashedArgs: true,
		Run: func(c *cli.Context, args []string) error {
			go func() {
				io.Copy(io.Discard, os.Stdin) //nolint:errcheck // until the server ends
				os.Exit(1)
			}()
			yield()
			store, err := newStore(args[0], args[1], slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			return store.Repeat(c.Context)
		},
	})
}

// niceness gives a thread a third of the usual share of a busy processor. At the lowest priority it would get a
// seventieth, so a busy machine would postpone checkpoints, and the commands that wait for them, by minutes.
const niceness = 5

// yield lowers the priority of this process, and makes it the first to end
// when there is not enough memory. On Linux, each thread has a priority, which those that it
// starts inherit.
func yield() {
	os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) //nolint:errcheck // not possible everywhere
	for range 2 {                                               // other threads may have started some meanwhile
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			unix.Setpriority(unix.PRIO_PROCESS, 0, niceness) //nolint:errcheck // not possible everywhere
		}
		for _, t := range threads {
			id, _ := strconv.Atoi(t.Name())
			unix.Setpriority(unix.PRIO_PROCESS, id, niceness) //nolint:errcheck // it may have ended
		}
	}
}
