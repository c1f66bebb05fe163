package visor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
)

// storedStartOptions are the options that the caller of the RPC method start has chosen for a server. All others come
// from the agent, and are added each time the server starts.
type storedStartOptions struct {
	BindInterface       string `json:"listen_if"`
	Threads             int    `json:"threads"`
	Timeout             int    `json:"timeout"`
	ZooKeeperTimeout    int    `json:"zookeeper_timeout"`
	InterconnectTimeout int    `json:"interconnect_timeout"`
	DataDir             string `json:"datadir"`
	LogDir              string `json:"logdir"`
	LogConfig           string `json:"log_config"`
	Intervals           bool   `json:"intervals"`
	IntervalSec         int    `json:"interval_sec"`
	IntervalCount       int    `json:"interval_count"`
	Mixer               string `json:"mixer"`
}

// toStoredOptions returns the part of o that is stored with each server.
func (o *StartOptions) toStoredOptions() storedStartOptions {
	return storedStartOptions{
		o.BindInterface, o.Threads, o.Timeout, o.ZooKeeperTimeout, o.InterconnectTimeout,
		o.DataDir, o.LogDir, o.LogConfig, o.Intervals, o.IntervalSec, o.IntervalCount, o.Mixer,
	}
}

// toStartOptions converts the stored options back to StartOptions. It is the inverse of StartOptions.toStoredOptions.
func (s *storedStartOptions) toStartOptions() *StartOptions {
	return &StartOptions{
		BindInterface: s.BindInterface, Threads: s.Threads, Timeout: s.Timeout,
		ZooKeeperTimeout: s.ZooKeeperTimeout, InterconnectTimeout: s.InterconnectTimeout,
		DataDir: s.DataDir, LogDir: s.LogDir, LogConfig: s.LogConfig,
		Intervals: s.Intervals, IntervalSec: s.IntervalSec, IntervalCount: s.IntervalCount, Mixer: s.Mixer,
	}
}

// commandLine returns the command line with which the agent would start s now.
func (o *Options) commandLine(s *serverSpec) []string {
	var more []string
	if s.Options.BindInterface == "" && o.DefaultBind != "" {
		more = []string{"-b", o.DefaultBind}
	}
	if s.Options.BindInterface == "" && o.Advertise {
		more = append(more, "--advertise", o.Host)
	}
	start := s.Options.toStartOptions()
	if o.Wanted != nil {
		more = append(more, o.Wanted.Options...)
		if i := slices.Index(more, "--sync"); i >= 0 && !s.canKeepJournal() {
			o.Log.Warn("--sync does not apply to " + s.logName() + ", because servers with " + start.Mixer + " keep nothing on disk")
			more = slices.Delete(more, i, i+2)
		}
		if s.Wanted {
			start.DataDir = o.Wanted.Saves.Dir(s.Type, s.Name)

			// The stored number of threads is only the default of StartOptions, which no user has chosen. Use a number
			// that fits this machine's processors.
			start.Threads = daemon.Threads()
		}
	}
	if o.FileMode != files.Private {
		more = append(more, "--file_mode", fmt.Sprintf("%04o", o.FileMode))
	}
	return start.buildServerCommandLine(s.Program, s.Name, s.Port, o.Where, more)
}

// canKeepJournal reports whether s uses the default mixer, the only one whose servers keep a journal in a state
// directory.
func (s *serverSpec) canKeepJournal() bool { return s.Options.Mixer == DefaultStartOptions().Mixer }

// shouldRestartForNewOptions reports whether s, a server that "jubatus up" has taken over from the previous agent, runs
// with other options than it would get now, and can be restarted without losing data.
func (o *Options) shouldRestartForNewOptions(s *serverSpec) bool {
	if o.Wanted == nil || !s.canKeepJournal() || !o.usesCoordinationServiceAt(s.Cluster) {
		return false
	}
	value := func(args []string, option string) string {
		if i := slices.Index(args, option); i >= 0 && i+1 < len(args) {
			return args[i+1]
		}
		return ""
	}
	now := o.commandLine(s)
	return slices.ContainsFunc([]string{"--sync", "--copies", "--memory", "--plain", "--audit", "-d"}, func(option string) bool {
		return value(s.Args, option) != value(now, option)
	})
}

// parseOptionsFromArgs recovers the options of s from its command line, because version 1 of the state file does not
// store them separately. ok is false if the command line does not fit s.
func parseOptionsFromArgs(s *serverSpec) (_ storedStartOptions, ok bool) {
	o := DefaultStartOptions()
	texts := map[string]*string{"-B": &o.BindInterface, "-d": &o.DataDir, "-l": &o.LogDir, "-g": &o.LogConfig, "-x": &o.Mixer}
	numbers := map[string]*int{
		"-c": &o.Threads, "-t": &o.Timeout, "-Z": &o.ZooKeeperTimeout, "-I": &o.InterconnectTimeout,
		"-s": &o.IntervalSec, "-i": &o.IntervalCount,
	}
	// Skip the options for the coordination service, which precede -n. From there on, every option has a value.
	first := []string{"-n", s.Name, "-p", strconv.Itoa(s.Port)}
	args := s.Args
	for len(args) >= len(first) && !slices.Equal(args[:len(first)], first) {
		args = args[1:]
	}
	if len(args) < len(first) {
		return storedStartOptions{}, false
	}
	for ; len(args) >= 2; args = args[2:] {
		option, value := args[0], args[1]
		if text := texts[option]; text != nil {
			*text = value
		}
		if number := numbers[option]; number != nil {
			n, err := strconv.Atoi(value)
			if err != nil {
				return storedStartOptions{}, false
			}
			*number = n
		}
		o.Intervals = o.Intervals || option == "-s"
	}
	return o.toStoredOptions(), true
}

// coordinationAddress identifies the coordination service of a server.
type coordinationAddress struct {
	// Embedded is true for the embedded etcd, and false for ZooKeeper.
	Embedded bool     `json:"embedded"`
	Hosts    []string `json:"hosts"`
}

// parseCoordinationAddress returns the coordination service that the command-line options in where select. They have
// the form of Options.Where.
func parseCoordinationAddress(where []string) coordinationAddress {
	for i := 0; i+1 < len(where); i++ {
		switch where[i] {
		case "-z", "--zookeeper", "--cluster":
			return coordinationAddress{where[i] == "--cluster", strings.Split(where[i+1], ",")}
		}
	}
	return coordinationAddress{}
}

// usesCoordinationServiceAt reports whether the agent uses the coordination service at l. Two lists of hosts name the
// same service if they have a host in common. If o.Resume is set, and both l and the agent use the embedded etcd, the
// hosts do not matter. They may have changed, but the etcd is the same, because the agent's state file, from which l
// comes, is stored together with that etcd's data.
func (o *Options) usesCoordinationServiceAt(l coordinationAddress) bool {
	own := parseCoordinationAddress(o.Where)
	shared := slices.ContainsFunc(l.Hosts, func(host string) bool { return slices.Contains(own.Hosts, host) })
	return l.Embedded == own.Embedded && (shared || len(l.Hosts)+len(own.Hosts) == 0 || own.Embedded && o.Resume)
}
