package visor

import (
	"fmt"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/mpack/plain"
)

// The RPC methods of an agent. The original C++ agent only has start and stop, and
// returns "no method error" for the others.
//
//	start(target, n, options) -> 0 or -1
//	stop(target, n)           -> 0, or minus the number of processes that could not be signaled
//	list()                    -> children, an array of maps of text to text
//	stop_server(ip_port)      -> 0 or -1
//	restart_server(ip_port)   -> 0 or -1
//
// A target is program/name, as in jubaclassifier/tutorial. stop and stop_server
// return when the processes have ended, after sharing what they have learned.
// After stop_server, the server has left its cluster; after the others, it stays a member.
// restart_server returns when the old process has ended and the new one has
// been started, but may not be ready yet.
const (
	MethodStart         = "start"
	MethodStop          = "stop"
	MethodList          = "list"
	MethodStopServer    = "stop_server"
	MethodRestartServer = "restart_server"
)

// StartOptions are the options for servers in a call of the RPC method start. On the wire, they are an array of 20
// elements, followed by Intervals if that is true. Elements at the end may be missing. Of the 20, agents only use the
// fields whose comment names a command-line option, and pass them to the server with that option.
type StartOptions struct {
	Port                int
	BindAddress         string
	BindInterface       string // the server's option -B
	Timeout             int    // the server's option -t, in seconds
	ZooKeeperTimeout    int    // the server's option -Z, in seconds
	InterconnectTimeout int    // the server's option -I, in seconds
	Threads             int    // the server's option -c
	ProgramName         string // the type of the servers, as the original C++ jubactl sends it
	Type                string
	ZooKeeper           string
	Name                string // the target: program/name
	DataDir             string // the server's option -d
	LogDir              string // the server's option -l
	LogConfig           string // the server's option -g
	Interface           string
	IntervalSec         int    // the server's option -s
	IntervalCount       int    // the server's option -i
	Mixer               string // the server's option -x
	Daemon              bool
	ConfigTest          bool

	// Intervals is true if the user has set IntervalSec or IntervalCount, even if only to the default value. The field
	// is only sent if it is true, because the original C++ Jubatus does not have it.
	Intervals bool
}

// DefaultStartOptions returns the defaults for missing options.
func DefaultStartOptions() StartOptions {
	return StartOptions{
		Port: 9199, Timeout: 10, ZooKeeperTimeout: 10, InterconnectTimeout: 10, Threads: 2,
		DataDir: "/tmp", Interface: "localhost", IntervalSec: 16, IntervalCount: 512, Mixer: "linear_mixer",
	}
}

// numStartOptions is the number of StartOptions fields that the original C++ Jubatus has on the wire, which excludes
// Intervals.
const numStartOptions = 20

// fieldPointers returns pointers to the options in wire order: *int, *string or *bool.
func (o *StartOptions) fieldPointers() [numStartOptions]any {
	return [...]any{
		&o.Port, &o.BindAddress, &o.BindInterface, &o.Timeout, &o.ZooKeeperTimeout,
		&o.InterconnectTimeout, &o.Threads, &o.ProgramName, &o.Type, &o.ZooKeeper,
		&o.Name, &o.DataDir, &o.LogDir, &o.LogConfig, &o.Interface,
		&o.IntervalSec, &o.IntervalCount, &o.Mixer, &o.Daemon, &o.ConfigTest,
	}
}

// Append appends the encoded options.
func (o StartOptions) Append(b []byte) []byte { return plain.Append(b, o.wireValues()) }

// wireValues returns the values of the options in wire order, which Append encodes as an array. Intervals is only
// included if it is true.
func (o StartOptions) wireValues() []any {
	all := o.fieldPointers()
	if o.Intervals {
		return append(all[:], true)
	}
	return all[:]
}

// read decodes options. Missing elements at the end keep their values,
// additional ones are skipped.
func (o *StartOptions) read(r *mpack.Reader) error {
	n, err := r.ArrayHeader()
	if err != nil {
		return err
	}
	all := o.fieldPointers()
	fields := append(all[:], &o.Intervals)
	for i := range n {
		if i >= len(fields) {
			if err := r.Skip(); err != nil {
				return err
			}
			continue
		}
		switch v := fields[i].(type) {
		case *int:
			var number int32
			number, err = r.Int32()
			*v = int(number)
		case *string:
			*v, err = r.String()
		case *bool:
			*v, err = r.Bool()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// AppendStart appends the params of start. n is the total number of processes
// of the target that should run on the agent's machine.
func AppendStart(b []byte, target string, n uint32, o StartOptions) []byte {
	return plain.Append(b, []any{target, n, o.wireValues()})
}

// AppendStop appends the params of stop. All agents ignore n and stop all
// processes of the target.
func AppendStop(b []byte, target string, n uint32) []byte {
	return plain.Append(b, []any{target, n})
}

// AppendServer appends the params of stop_server and restart_server: the
// server's ip_port.
func AppendServer(b []byte, id string) []byte {
	return plain.Append(b, []string{id})
}

// ReadCode reads the result of any method except list. Values other than 0 are
// failures.
func ReadCode(result []byte) (int, error) {
	r := mpack.NewReader(result)
	code, err := r.Int32()
	return int(code), err
}

// State is the state of a child.
type State string

// The states of children.
const (
	Running  State = "running"
	Stopping State = "stopping" // stops on request, or in order to be restarted
	Backoff  State = "backoff"  // crashed, will be restarted
	Failed   State = "failed"   // crashed too often, is not restarted
)

// Child is a process of an agent, as list returns it.
type Child struct {
	// Program is the server's program, such as jubaclassifier.
	Program string

	// Type is the type of its model, such as classifier.
	Type string

	// Name is the name of its cluster.
	Name string

	// ID is the identity with which the server registers, as ip_port.
	ID    string
	Port  int
	PID   int // 0 while there is no process
	State State

	// Restarts counts the restarts since the request to start the server.
	Restarts int

	// Started is when the current or last process was started.
	Started time.Time

	// Adopted is set if a previous agent has started the process.
	Adopted bool

	// Error says how the previous process crashed, and Output has its last lines.
	Error  string
	Output string
}

// encodedChild is a Child on the wire, a map of strings to strings.
type encodedChild struct {
	Program  string `msgpack:"program"`
	Type     string `msgpack:"type"`
	Name     string `msgpack:"name"`
	ID       string `msgpack:"id"`
	Port     string `msgpack:"port"`
	PID      string `msgpack:"pid"`
	State    string `msgpack:"state"`
	Restarts string `msgpack:"restarts"`
	Started  string `msgpack:"started"`
	Adopted  string `msgpack:"adopted"`
	Error    string `msgpack:"error"`
	Output   string `msgpack:"output"`
}

// append appends c to b, encoded as MessagePack.
func (c Child) append(b []byte) []byte {
	return plain.Append(b, encodedChild{
		Program:  c.Program,
		Type:     c.Type,
		Name:     c.Name,
		ID:       c.ID,
		Port:     strconv.Itoa(c.Port),
		PID:      strconv.Itoa(c.PID),
		State:    string(c.State),
		Restarts: strconv.Itoa(c.Restarts),
		Started:  strconv.FormatInt(c.Started.Unix(), 10),
		Adopted:  strconv.FormatBool(c.Adopted),
		Error:    c.Error,
		Output:   c.Output,
	})
}

// ReadChildren reads the result of list. Unknown entries are skipped, and
// missing ones are zero.
func ReadChildren(result []byte) ([]Child, error) {
	r := mpack.NewReader(result)
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, fmt.Errorf("read children: %w", err)
	}
	var children []Child
	for range n {
		var c Child
		if err := c.read(&r); err != nil {
			return nil, fmt.Errorf("read children: %w", err)
		}
		children = append(children, c)
	}
	return children, nil
}

func (c *Child) read(r *mpack.Reader) error {
	n, err := r.MapHeader()
	if err != nil {
		return err
	}
	for range n {
		key, err := r.String()
		if err != nil {
			return err
		}
		value, err := r.String()
		if err != nil {
			return err
		}
		if err := c.setField(key, value); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

func (c *Child) setField(key, value string) (err error) {
	switch key {
	case "program":
		c.Program = value
	case "type":
		c.Type = value
	case "name":
		c.Name = value
	case "id":
		c.ID = value
	case "port":
		c.Port, err = strconv.Atoi(value)
	case "pid":
		c.PID, err = strconv.Atoi(value)
	case "state":
		c.State = State(value)
	case "restarts":
		c.Restarts, err = strconv.Atoi(value)
	case "started":
		var seconds int64
		seconds, err = strconv.ParseInt(value, 10, 64)
		c.Started = time.Unix(seconds, 0)
	case "adopted":
		c.Adopted, err = strconv.ParseBool(value)
	case "error":
		c.Error = value
	case "output":
		c.Output = value
	}
	return err
}
