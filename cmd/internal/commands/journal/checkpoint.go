package journal

import (
	"io"
	"log/slog"
	"os"
	"strconv"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
)

// CheckpointCommand returns the command with which a server writes a checkpoint in a child process.
func CheckpointCommand() *cli.Command {
	return command.New(command.Spec{
		Name:       programs.CheckpointCommand,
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
			return store.Replay(c.Context)
		},
	})
}

// niceness gives a thread a third of the usual share of a busy processor. At the lowest priority it would get a
// seventieth, so a busy machine would postpone checkpoints, and the commands that wait for them, by minutes.
const niceness = 5

// yield lowers the priority of this process, and makes it the first to end when there is not enough memory. On
// Linux, each thread has a priority, which new threads inherit.
func yield() {
	os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) //nolint:errcheck // not possible everywhere
	for range 2 {                                               // twice, because new threads may have started during the first pass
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
