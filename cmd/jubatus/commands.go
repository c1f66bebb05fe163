package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/bench"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/call"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/cluster"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/completion"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/config"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/demo"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/dump"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/fit"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/health"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/journal"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/jubactl"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/learn"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/model"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/notations"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/predict"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/serve"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/status"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/top"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/up"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Categories of commands in the help text.
const (
	categoryGettingStarted = "to begin with"
	categoryClusters       = "clusters"
	categoryTools          = "tools"
	categoryOriginal       = "programs of the original"
	categoryServers        = "servers"
	categoryProxies        = "proxies"
)

// registerCommands returns a registry with all commands. The function called maps a command's name to the words with
// which the user invokes the command, such as "jubatus jubactl". Messages use these words.
func registerCommands(called func(name string) string, stdout, stderr io.Writer) *commandRegistry {
	r := &commandRegistry{invocation: called, stdout: stdout, stderr: stderr, mains: make(map[string]programMain)}
	r.add(categoryGettingStarted, demo.Command())
	r.add(categoryGettingStarted, learn.Command(called))
	r.add(categoryGettingStarted, predict.Command())
	r.add(categoryGettingStarted, serve.Command())
	r.add(categoryGettingStarted, status.Command())
	r.add(categoryGettingStarted, status.StopCommand())
	for _, s := range service.Services() {
		r.addServer(s)
	}
	for _, s := range service.Services() {
		r.addProxy(s)
	}

	r.addProgram("jubavisor", categoryOriginal, "start and supervise servers on this machine for jubactl", func(called string, args []string) int {
		return programs.Visor{Called: called, Stdout: stdout, Stderr: stderr}.Run(args)
	})
	r.addProgram("jubaconfig", categoryOriginal, "write, read, list and delete configurations of clusters", func(called string, args []string) int {
		return jubaconfig(coordination.Tool{Called: called, Stdout: stdout, Stderr: stderr}, args)
	})
	r.addProgram("jubactl", categoryOriginal, "start, stop and restart servers of clusters, and show their status", func(called string, args []string) int {
		return jubactl.Run(coordination.Tool{Called: called, Stdout: stdout, Stderr: stderr}, args)
	})
	r.addProgram("jubaconv", categoryOriginal, "convert JSON to a datum or a feature vector", func(_ string, args []string) int {
		return runJubaconv(args, stdout, stderr)
	})
	r.addProgram("jubadump", categoryOriginal, "print a model file as JSON", func(_ string, args []string) int {
		return dump.Run(args, stdout, stderr)
	})
	r.add(categoryClusters, up.Command())
	r.add(categoryClusters, model.Command())
	r.add(categoryClusters, model.MachineCommand())
	r.add(categoryClusters, up.ClientCommand())
	r.add(categoryClusters, up.CertificateCommand())
	r.add(categoryClusters, up.TokenCommand())
	r.add(categoryClusters, cluster.Command(func(args []string) int {
		return jubactl.Run(coordination.Tool{Called: "jubatus cluster", Stdout: stdout, Stderr: stderr}, args)
	}))
	r.add(categoryTools, config.Command())
	r.add(categoryTools, call.Command())
	r.add(categoryClusters, top.Command())
	r.add(categoryTools, health.Command())
	r.add(categoryTools, bench.Command())
	r.add(categoryTools, journal.Command())
	r.add(categoryTools, journal.CheckpointCommand())
	r.add(categoryTools, notations.Command())
	r.add(categoryTools, fit.Command())
	r.add(categoryTools, linkCommand(r.programs))
	r.add(categoryTools, completion.Command(programUsage))
	return r
}

// formatCommandList returns the list of commands for the help text. All servers share one line, and all proxies
// another.
func formatCommandList(all []*cli.Command) string {
	var b strings.Builder
	for _, category := range []string{categoryGettingStarted, categoryClusters, categoryTools, categoryOriginal} {
		fmt.Fprintf(&b, "\n   %s:\n", category)
		for _, c := range all {
			if c.Category == category && !c.Hidden {
				fmt.Fprintf(&b, "     %-10s  %s\n", c.Name, c.Usage)
			}
		}
	}
	for _, category := range []string{categoryServers, categoryProxies} {
		var names []string
		for _, c := range all {
			if c.Category == category {
				names = append(names, c.Name)
			}
		}
		fmt.Fprintf(&b, "     %-10s  %s\n", category+":", strings.Join(names, " "))
	}
	return b.String()
}

// programUsage returns the usage text of the original Jubatus's program called name, or "" for other commands.
func programUsage(name string) string {
	var text bytes.Buffer
	main := registerCommands(nil, io.Discard, &text).mains[name]
	if main == nil {
		return ""
	}
	main(name, []string{"--help"})
	return text.String()
}

// setProcessName sets the process name that ps shows and pkill matches. By default, it is the name of the executable.
// setProcessName only works on Linux.
func setProcessName(name string) { _ = os.WriteFile("/proc/self/comm", []byte(name), 0) }

// commandRegistry collects the subcommands of jubatus, including the original Jubatus's programs.
type commandRegistry struct {
	invocation     func(name string) string
	stdout, stderr io.Writer

	commands []*cli.Command

	// programs lists the names of the commands that are separate programs in the original Jubatus. mains maps each of
	// these names to the function that runs the program.
	programs []string
	mains    map[string]programMain
}

// programMain runs one of the original Jubatus's programs and returns its exit code.
type programMain func(called string, args []string) int

// add registers the command c under the category kind of the help text, and makes it record itself in the audit trail;
// see enableAudit.
func (r *commandRegistry) add(kind string, c *cli.Command) {
	c.Category = kind
	enableAudit("", c)
	r.commands = append(r.commands, c)
}

// addProgram adds one of the original Jubatus's programs, which parse their command lines
// themselves.
func (r *commandRegistry) addProgram(name, kind, about string, main programMain) {
	r.programs = append(r.programs, name)
	r.mains[name] = main
	r.add(kind, &cli.Command{
		Name:            name,
		Usage:           about,
		SkipFlagParsing: true,
		HideHelp:        true,
		HideHelpCommand: true,
		Action: func(c *cli.Context) error {
			setProcessName(name)
			if code := main(r.invocation(name), c.Args().Slice()); code != 0 {
				return cli.Exit("", code)
			}
			return nil
		},
	})
}

// addServer adds the server program of a service.
func (r *commandRegistry) addServer(s *service.Service) {
	factory, _ := engines.Lookup(s.Type)
	r.addProgram("juba"+s.Type, categoryServers, s.Usage, func(called string, args []string) int {
		server := programs.Server{Type: s.Type, Factory: factory, Called: called, Stdout: r.stdout, Stderr: r.stderr}
		return server.Run(args)
	})
}

// addProxy adds the proxy program of a service. Unlike a server, a proxy needs no learning engine.
func (r *commandRegistry) addProxy(s *service.Service) {
	r.addProgram("juba"+s.Type+"_proxy", categoryProxies, "forward calls to the servers of "+s.Type+" clusters", func(called string, args []string) int {
		p := programs.Proxy{Service: s, Called: called, Stdout: r.stdout, Stderr: r.stderr}
		return p.Run(args)
	})
}
