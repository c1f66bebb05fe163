package programs

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/web"
)

// Settings are the options that servers, proxies and agents have in common. They are declared in groups,
// because each program has its own order in the usage text.
type Settings struct {
	Port                 int
	ListenAddr, ListenIf string
	Advertise            string
	Threads, Timeout     int // agents do not have these two options
	LogDir, LogConfig    string
	LogFormat, LogFile   string
	FileMode             string
	Daemon               bool
	ZooKeeper            string
	ZooKeeperTimeout     int
	InterconnectTimeout  int
	Version              bool
	Coordination         coordination.Flags

	NoHTTP, Profiles       bool
	HTTPHosts, HTTPOrigins string
	Plain, Audit           string

	Memory         string
	MaxConnections int
}

// declareAddress declares the first options of servers and proxies.
func (s *Settings) declareAddress(o *option.Set) {
	o.IntVar(&s.Port, "rpc-port", 'p', "port number", 9199, option.Range(1, 65535))
	o.StringVar(&s.ListenAddr, "listen_addr", 'b', "bind IP address", "")
	o.StringVar(&s.ListenIf, "listen_if", 'B', "bind network interfance", "")
}

// declareLimits declares the options for threads and idle connections.
func (s *Settings) declareLimits(o *option.Set, threads int) {
	o.IntVar(&s.Threads, "thread", 'c', "concurrency = thread number", threads, option.Min(1))
	o.IntVar(&s.Timeout, "timeout", 't', "time out (sec)", 10, option.Min(0))
}

func (s *Settings) declareLog(o *option.Set) {
	o.StringVar(&s.LogDir, "logdir", 'l', "directory to output ZooKeeper logs (instead of stderr)", "")
	o.StringVar(&s.LogConfig, "log_config", 'g', "log4cxx XML configuration file", "")
}

func (s *Settings) declareClusterTimeouts(o *option.Set) {
	o.IntVar(&s.ZooKeeperTimeout, "zookeeper_timeout", 'Z', "zookeeper time out (sec)", 10, nil)
	o.IntVar(&s.InterconnectTimeout, "interconnect_timeout", 'I', "interconnect time out between servers (sec)", 10, nil)
}

// declareLast declares the last options of all programs.
func (s *Settings) declareLast(o *option.Set) {
	o.BoolVar(&s.Version, "version", 'v', "version")
	s.Coordination.Declare(o)
	o.BoolVar(&s.NoHTTP, "no_http", 0, "do not answer HTTP on the port")
	o.StringVar(&s.HTTPHosts, "http_hosts", 0, "further names of this machine in URLs: host,...", "")
	o.StringVar(&s.HTTPOrigins, "http_origins", 0, "web pages that may make calls: https://host:port,...", "")
	s.declareAccess(o)
	o.StringVar(&s.LogFormat, "log_format", 0, "format of log lines: text or json", string(logging.Text), string(logging.Text), string(logging.JSON))
	o.StringVar(&s.LogFile, "log_file", 0, "file to log to, with rotation (instead of stdout)", "")
	o.StringVar(&s.FileMode, "file_mode", 0, "permissions of new models and logs, in octal", "0600")
	s.declareMemory(o)
	o.StringVar(&s.Advertise, "advertise", 0, "name or address at which others reach this process, if it does not listen there, as behind published ports", "")
	o.BoolVar(&s.Profiles, "pprof", 0, "let administrators take profiles at /debug/pprof/")
}

// Validate returns an error for the settings that a process would refuse wherever it runs. It has no effects.
// planned is a directory that will be created, and in which files may lie.
func (s *Settings) Validate(planned string) error {
	_, modeErr := s.mode()
	_, plainErr := access.ParseNetworks(s.Plain)
	if err := cmp.Or(modeErr, plainErr, s.http().Check()); err != nil {
		return err
	}
	if err := appendable(s.LogFile, planned); err != nil {
		return fmt.Errorf("can't write to the log file %s: %w", s.LogFile, err)
	}
	if err := appendable(s.Audit, planned); err != nil {
		return fmt.Errorf("can't write to the audit file %s: %w", s.Audit, err)
	}
	return nil
}

// mode returns the permissions of new files.
func (s *Settings) mode() (os.FileMode, error) {
	n, err := strconv.ParseUint(s.FileMode, 8, 32)
	if err != nil || n&^0o666 != 0 || n&0o600 != 0o600 {
		return 0, fmt.Errorf("file_mode must be an octal number from 0600 to 0666, such as 0640: %s", s.FileMode)
	}
	return os.FileMode(n), nil
}

func (s *Settings) http() web.Settings {
	return web.Settings{Off: s.NoHTTP, Hosts: split(s.HTTPHosts), Origins: split(s.HTTPOrigins), Profiles: s.Profiles}
}

// split returns the elements of a comma-separated list, or none if it is empty.
func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}
