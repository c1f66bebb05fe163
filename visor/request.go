package visor

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
)

const (
	// maxClusterNameLength is the maximum length of a cluster's name. It leaves room for the other parts of a log file's
	// name.
	maxClusterNameLength = 200
	// maxOptionLength is the maximum length of strings in options.
	maxOptionLength = 4096
)

// id returns the identity with which the server registers.
func (s *serverSpec) id() string { return coord.Identity{Host: s.Host, Port: s.Port}.String() }

// logName returns the name of the server for the log.
func (s *serverSpec) logName() string { return s.Program + "/" + s.Name + ":" + strconv.Itoa(s.Port) }

// parseTarget splits a target of the form program/name. If it has no slash, both program and name are the whole target.
func parseTarget(target string) (program, name string, ok bool) {
	program, name, found := strings.Cut(target, "/")
	if !found {
		name = program
	}
	ok = program != "" && name != "" && !strings.ContainsAny(target, " \t\n\v\f\r")
	return program, name, ok
}

// checkClusterName returns an error unless name is valid both as a node in the coordination service and in file names.
func checkClusterName(name string) error {
	if !coord.ValidName(name) || len(name) > maxClusterNameLength {
		return fmt.Errorf("%q cannot be the name of a cluster", name)
	}
	return nil
}

// check returns an error for options with which no server would start.
func (o *StartOptions) check() error {
	for _, text := range []struct{ option, value string }{
		{"-B", o.BindInterface}, {"-d", o.DataDir}, {"-l", o.LogDir}, {"-g", o.LogConfig}, {"-x", o.Mixer},
	} {
		if strings.ContainsRune(text.value, 0) || len(text.value) > maxOptionLength {
			return fmt.Errorf("the value of %s is not a valid argument of a program", text.option)
		}
	}
	for _, number := range []struct {
		option     string
		value, low int
	}{
		{"-c", o.Threads, 1},
		{"-t", o.Timeout, 0},
		{"-Z", o.ZooKeeperTimeout, 1},
		{"-I", o.InterconnectTimeout, 1},
		{"-s", o.IntervalSec, 0},
		{"-i", o.IntervalCount, 0},
	} {
		if number.value < number.low {
			return fmt.Errorf("%s is %d, which is less than %d", number.option, number.value, number.low)
		}
	}
	return nil
}

// buildServerCommandLine returns the command line of a server. The list where has the options for the coordination
// service, and the list more has those that the agent adds to o.
func (o *StartOptions) buildServerCommandLine(program, name string, port int, where, more []string) []string {
	args := append([]string{program}, where...)
	args = append(args,
		"-n", name,
		"-p", strconv.Itoa(port),
		"-B", o.BindInterface,
		"-c", strconv.Itoa(o.Threads),
		"-t", strconv.Itoa(o.Timeout),
		"-Z", strconv.Itoa(o.ZooKeeperTimeout),
		"-I", strconv.Itoa(o.InterconnectTimeout),
		"-d", o.DataDir,
		"-l", o.LogDir,
		"-g", o.LogConfig,
	)
	// Pass the MIX intervals only if the user has set them. Otherwise, servers choose the best ones for their kind of
	// cluster.
	defaults := DefaultStartOptions()
	if o.Intervals || o.IntervalSec != defaults.IntervalSec || o.IntervalCount != defaults.IntervalCount {
		args = append(args, "-s", strconv.Itoa(o.IntervalSec), "-i", strconv.Itoa(o.IntervalCount))
	}
	args = append(args, "-x", o.Mixer)
	return append(args, more...)
}
