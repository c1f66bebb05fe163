// Package up implements "jubatus up", which runs a machine's part of a closed cluster,
// and the commands for the certificates and tokens of such a cluster.
//
// The machine's directory has a description of it (coordination.Machine), its
// certificates, the data of its member of the ensemble, and the state of its agent.
package up

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Command returns the command "jubatus up".
func Command() *cli.Command {
	s := newSettings()
	return command.New(command.Spec{
		Name:  "up",
		Usage: "run this machine's part of a cluster: create one, join one, or continue",
		Description: `Creates a cluster, and prints the command with which the next machine joins it. All
connections between its machines are encrypted, and no others can use it. Run the
same command again after a reboot. It stops, with all servers that it has started,
on SIGTERM or Ctrl-C.

The first three machines coordinate the cluster. If one of them is away for ten
minutes, another machine replaces it.`,
		Flags: s.flags(),
		Run: func(c *cli.Context, _ []string) error {
			if c.IsSet("gateway_port") && s.gateway == 0 {
				s.gateway = -1
			}
			r := &run{settings: s, stdout: c.App.Writer, stderr: c.App.ErrWriter}
			return r.main(c)
		},
	})
}

// run is one execution of "jubatus up".
type run struct {
	*settings
	stdout, stderr io.Writer

	machine *coordination.Machine
	secret  string          // may be empty
	list    []ensemble.Slot // the machines in --cluster
	removed bool            // whether the machine was removed from its cluster

	lastFolder slotFolder // the member's folder at the machine's last start

	addressNote string // what the user should know about the address that was chosen, or empty

	serverOptions []string
}

// main prepares the machine, and runs its agent.
func (r *run) main(c *cli.Context) error {
	before, err := r.previousOptions()
	if err != nil {
		return err
	}
	recalled := r.recall(before, c.IsSet)
	if err := r.check(); err != nil {
		return err
	}
	if err := r.prepare(c.Context); err != nil {
		return err
	}
	if err := r.machine.RecordOptions(r.recorded()); err != nil {
		return fmt.Errorf("record the options for the next start: %w", err)
	}
	for _, note := range recalled {
		fmt.Fprintln(r.stderr, note)
	}
	for _, warning := range r.lapsed(before) {
		command.Warn(c, warning)
	}

	// Output that is no terminal may be a log, whose readers could add a machine with an invitation.
	watched := progress.IsTerminal(r.stdout) && r.log != "-"
	r.invite = r.invite || watched && r.secret == ""
	if r.daemon {
		defer r.printAddressNote() // after the guide, which names the address
		return programs.Background(c.Context, r.again(), listedPort(r.machine), r.stdout, r.stderr)
	}

	r.printAddressNote()
	up := &programs.Up{
		Settings: r.agentSettings(), StateDir: filepath.Join(r.machine.Dir, "agent"),
		Voters: r.voters, ReplaceAfter: r.replaceAfter, Lifetime: r.lifetime, Members: r.machine.SetMembers, Guide: r.guide,
		Secret: r.secret, Gateway: r.machine.Gateway(), Models: filepath.Join(r.machine.Dir, "models"), ServerOptions: r.serverOptions,
		Sources: r.machine.Sources(), ListedPort: listedPort(r.machine), MaxServers: r.machine.MaxServers,
		New: r.machine.Joined && !folderOf(r.machine).used(),
	}
	if key, err := os.Stat(filepath.Join(r.machine.TLS(), cert.KeyFile)); err == nil { // renewals keep the key
		up.Joined = key.ModTime()
	}
	if err := os.MkdirAll(up.Models, 0o700); err != nil {
		return err
	}
	return command.Exit(up.Run(r.stdout, r.stderr))
}

// previousOptions finds the machine's directory, and returns the options of its previous start, if there was one.
func (r *run) previousOptions() (_ map[string]string, err error) {
	if r.dir, err = r.directory(); err != nil {
		return nil, err
	}
	m, err := coordination.ReadMachine(r.dir)
	if m == nil {
		return nil, err
	}
	return m.Options()
}

func (r *run) printAddressNote() {
	if r.addressNote != "" {
		fmt.Fprintln(r.stderr, r.addressNote)
	}
}

// check returns an error for invalid options, and changes no files. It reads the secret and the list, and makes
// paths absolute.
func (r *run) check() (err error) {
	switch {
	case r.voters%2 == 0 || r.voters < 3 || r.voters > 7:
		return errors.New("--voters must be 3, 5 or 7")
	case r.gateway < -1 || r.gateway > 65535:
		return errors.New("--gateway_port must be from 0 to 65535")
	case r.port < 0 || r.port > 65534 || r.coord < 0 || r.coord > 65534:
		return errors.New("--port and --coord_port must be from 1 to 65534")
	case r.maxServers < 0 || r.maxServers > 1000:
		return errors.New("--max_servers must be from 1 to 1000")
	case r.address != "" && r.advertise != "":
		return errors.New("--advertise replaces --address: use one of them")
	case r.agent.LogFormat != "text" && r.agent.LogFormat != "json":
		return errors.New("--log_format is text or json")
	case r.log == "-" && r.daemon:
		return errors.New("--daemon has no standard output to log to")
	}
	memory, err := share(r.serverMemory, procinfo.MemoryLimit())
	if err != nil {
		return err
	}
	if r.serverOptions, err = programs.ServerOptions(memory, r.values(ofServers)); err != nil {
		return err
	}
	for _, path := range []*string{&r.secretFile, &r.log, &r.agent.Audit} {
		if *path != "" && *path != "-" {
			if *path, err = filepath.Abs(*path); err != nil {
				return err
			}
		}
	}
	if r.log != "-" {
		r.agent.LogFile = r.log
	}
	if err := r.agent.Validate(r.dir); err != nil {
		return err
	}
	if r.secret, err = readSecret(r.secretFile); err != nil {
		return err
	}
	if list := r.listText(); list != "" {
		r.list, err = ensemble.ParseSlots(list)
	}
	return err
}

// listText returns the list of machines as the user has written it.
func (r *run) listText() string { return cmp.Or(r.cluster, os.Getenv(coordination.ClusterVariable)) }

// share converts a percentage of the available memory to a size. It returns other texts as they are.
func share(text string, available uint64) (string, error) {
	number, ok := strings.CutSuffix(text, "%")
	if !ok {
		return text, nil
	}
	percent, err := strconv.ParseUint(number, 10, 64)
	switch {
	case err != nil || percent < 1 || percent > 100:
		return "", fmt.Errorf("--server_memory must be from 1%% to 100%%, or a size: %s", text)
	case available == 0:
		return "", errors.New("--server_memory must be a size, because this machine's memory is unknown")
	}
	return fmt.Sprint(available*percent/100>>20, "MB"), nil
}

// agentSettings completes the options with what the machine's directory records.
func (r *run) agentSettings() programs.Settings {
	s, m := r.agent, r.machine
	s.Port = m.Port
	s.LogFile = r.logFile()
	s.Coordination = coordination.Flags{Cluster: m.Cluster(), Slot: m.Slot(), Dir: m.Data(), TLS: m.TLS()}
	switch {
	case m.Advertised, m.ListensOnAll: // the processes would otherwise name the machine's first address
		s.Advertise = m.Address
	case agentBind(m) == m.Address:
		s.ListenAddr = m.Address
	}
	return s
}

// logFile returns the path of the log, or "" for standard output.
func (r *run) logFile() string {
	if r.log == "-" {
		return ""
	}
	return cmp.Or(r.log, filepath.Join(r.machine.Dir, "log"))
}
