package coordination

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// toolTimeout is the session timeout of tools, and the time limit for
// connecting.
const toolTimeout = 10 * time.Second

// Tool contains what the command-line tools for clusters have in common.
type Tool struct {
	Called         string // the name by which the tool was called, for the usage text
	Stdout, Stderr io.Writer

	// Open connects to the coordination service. If it is nil, the function
	// Open is used.
	Open func(ctx context.Context, l Location) (coord.Coordinator, error)
}

// Interactive reports whether the output is a terminal.
func (t Tool) Interactive() bool { return progress.IsTerminal(t.Stdout) }

// UsageError reports an error in a command line that could be parsed, and
// returns the exit code.
func (t Tool) UsageError(o *option.Set, text string) int {
	fmt.Fprintf(t.Stdout, "%s\n%s\n", text, o.Usage())
	return 1
}

// Fail reports an error in the original's format, and returns the exit code.
func (t Tool) Fail(err error) int {
	fmt.Fprintf(t.Stdout, "%s\n\n", config.Diagnostic(err))
	return 1
}

// Locate returns the location of the coordination service: from the options, or else
// from the environment, or else that of this machine's cluster. It also opens the
// certificates in the directory tls.
func (Tool) Locate(zookeeper, cluster, tls string) (Location, error) {
	l, err := Locate(Location{ZooKeeper: zookeeper, Cluster: cluster},
		Environment{Cluster: os.Getenv(ClusterVariable), ZooKeeper: os.Getenv(ZooKeeperVariable)}, OfThisMachine(Location{}))
	if err == nil && l.IsZero() {
		err = errors.New("can't get ZK location: set 'ZK' environment or specify '-z <somezkaddrs>\n" +
			"(or 'JUBATUS_CLUSTER' or '--cluster <nodes>' for a cluster without ZooKeeper)")
	}
	if err == nil {
		l, err = l.WithTLS(tls)
	}
	return l, err
}

// With connects to the coordination service, calls f and disconnects.
func (t Tool) With(ctx context.Context, l Location, f func(c coord.Coordinator) error) (err error) {
	c, err := t.Connect(ctx, l)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	return f(c)
}

// Connect connects to the coordination service. Only warnings about the connection are logged.
func (t Tool) Connect(ctx context.Context, l Location) (coord.Coordinator, error) {
	if t.Open != nil {
		return t.Open(ctx, l)
	}
	c, err := Open(ctx, Options{
		Location: l, SessionTimeout: toolTimeout,
		Log: slog.New(warnings{logging.New(t.Stderr).Logger().Handler()}),
	})
	if err != nil {
		return nil, config.Unreachable(l.String(), int(toolTimeout.Seconds()), err)
	}
	return c, nil
}

// warnings is a handler that drops lines below level WARN.
type warnings struct{ slog.Handler }

// Enabled implements slog.Handler.
func (h warnings) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}
