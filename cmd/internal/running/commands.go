package running

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/option"
)

const nothing = `no "jubatus serve" or "jubatus up" of this user is running`

// StatusCommand returns the command "jubatus status".
func StatusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Usage: `list this user's running "jubatus serve" and "jubatus up"`, UsageText: "jubatus status",
		Action: option.Action(func(c *cli.Context, args []string) error {
			if len(args) > 0 {
				return errors.New("this command takes no arguments")
			}
			all, err := list()
			if err == nil {
				_, err = fmt.Fprintln(c.App.Writer, table(all))
			}
			return err
		}),
	}
}

// StopCommand returns the command "jubatus stop".
func StopCommand() *cli.Command {
	return &cli.Command{
		Name: "stop", Usage: `stop a "jubatus serve" or "jubatus up", and wait until it has ended`,
		UsageText:   "jubatus stop [OPTION...] [PORT|ADDRESS:PORT]",
		Description: `Without a port, it stops the only one that "jubatus status" lists. All data is kept.`,
		Flags:       []cli.Flag{&cli.DurationFlag{Name: "wait", Value: 5 * time.Minute, Usage: "how long to wait"}},
		Action: option.Action(func(c *cli.Context, args []string) error {
			if len(args) > 1 {
				return errors.New("at most one PORT is needed")
			}
			all, err := list()
			if err != nil {
				return err
			}
			p, err := choose(all, args)
			if err == nil {
				err = p.stop(c.Duration("wait"))
			}
			if err == nil {
				_, err = fmt.Fprintf(c.App.Writer, "stopped %s on port %d\n", strings.TrimSpace("jubatus "+p.Command), p.Port)
			}
			return err
		}),
	}
}

// table returns the processes for users, without a final newline.
func table(all []Process) string {
	if len(all) == 0 {
		return nothing
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "PORT\tADDRESS\tPID\tCOMMAND\tDIRECTORY")
	for _, p := range all {
		command := cmp.Or(p.Command, "-")
		if p.Agent != 0 {
			command = fmt.Sprintf("up --port %d", p.Agent)
		}
		fmt.Fprintf(w, "\n%d\t%s\t%d\t%s\t%s", p.Port, cmp.Or(p.Address, "-"), p.pid, command, cmp.Or(p.Dir, "-"))
	}
	w.Flush()
	return b.String()
}

// choose returns the process with the port or address in args, or the only one if args is empty.
func choose(all []Process, args []string) (Process, error) {
	found := all
	if len(args) > 0 {
		found = slices.DeleteFunc(slices.Clone(all), func(p Process) bool { return !p.at(args[0], p.Port) && !p.at(args[0], p.Agent) })
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(all) == 0:
		return Process{}, errors.New(nothing)
	case len(found) == 0:
		return Process{}, fmt.Errorf("none of these has the port %.100q:\n%s", args[0], table(all))
	}
	return Process{}, fmt.Errorf("several are running; choose one by its PORT, or ADDRESS:PORT:\n%s", table(found))
}

// at reports whether an argument names a port of the process.
func (p Process) at(arg string, port int) bool {
	return port != 0 && (arg == strconv.Itoa(port) || arg == net.JoinHostPort(p.Address, strconv.Itoa(port)))
}

// stop sends SIGTERM to the process, and waits until it has ended.
func (p Process) stop(limit time.Duration) error {
	f, err := os.Open(p.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	// On Linux, the handle continues to mean one process. The lock then shows that it is the right one.
	process, err := os.FindProcess(p.pid)
	if err != nil {
		return err
	}
	for end, signaled := time.Now().Add(limit), false; ; time.Sleep(20 * time.Millisecond) {
		switch pid, locked, err := holder(f); {
		case err != nil || !locked || pid != p.pid:
			return err
		case !signaled:
			if err := process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
				return fmt.Errorf("process %d: %w", p.pid, err)
			}
			signaled = true
		case time.Now().After(end):
			return fmt.Errorf("process %d is still stopping after %v", p.pid, limit)
		}
	}
}
