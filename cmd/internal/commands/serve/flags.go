package serve

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/rpc/web"
)

// flags are the options that several programs have. They are declared in groups
// because each program has its own order in the usage text.
type flags struct {
	port                 *int
	listenAddr, listenIf *string
	advertise            *string
	threads, timeout     *int // not of an agent
	logDir, logConfig    *string
	logFormat, logFile   *string
	fileMode             *string
	daemon               *bool
	zookeeper            *string
	zookeeperTimeout     *int
	interconnectTimeout  *int
	version              *bool
	coordination         *coordination.Flags

	noHTTP                 *bool
	httpHosts, httpOrigins *string
	plain, audit           *string

	memory         *string
	maxConnections *int
}

// declareAddress declares the first options of servers and proxies.
func (f *flags) declareAddress(o *option.Set) {
	f.port = o.Int("rpc-port", 'p', "port number", 9199, option.Range(1, 65535))
	f.listenAddr = o.String("listen_addr", 'b', "bind IP address", "")
	f.listenIf = o.String("listen_if", 'B', "bind network interfance", "")
}

// declareLimits declares the options for threads and idle connections.
func (f *flags) declareLimits(o *option.Set, threads int) {
	f.threads = o.Int("thread", 'c', "concurrency = thread number", threads, option.Min(1))
	f.timeout = o.Int("timeout", 't', "time out (sec)", 10, option.Min(0))
}

func (f *flags) declareLog(o *option.Set) {
	f.logDir = o.String("logdir", 'l', "directory to output ZooKeeper logs (instead of stderr)", "")
	f.logConfig = o.String("log_config", 'g', "log4cxx XML configuration file", "")
}

func (f *flags) declareClusterTimeouts(o *option.Set) {
	f.zookeeperTimeout = o.Int("zookeeper_timeout", 'Z', "zookeeper time out (sec)", 10, nil)
	f.interconnectTimeout = o.Int("interconnect_timeout", 'I', "interconnect time out between servers (sec)", 10, nil)
}

// declareLast declares the last options of all programs.
func (f *flags) declareLast(o *option.Set) {
	f.version = o.Bool("version", 'v', "version")
	f.coordination = coordination.Declare(o)
	f.noHTTP = o.Bool("no_http", 0, "do not answer HTTP on the port")
	f.httpHosts = o.String("http_hosts", 0, "further names of this machine in URLs: host,...", "")
	f.httpOrigins = o.String("http_origins", 0, "web pages that may make calls: https://host:port,...", "")
	f.declareAccess(o)
	f.logFormat = o.String("log_format", 0, "format of log lines: text or json", string(logging.Text), string(logging.Text), string(logging.JSON))
	f.logFile = o.String("log_file", 0, "file to log to, with rotation (instead of stdout)", "")
	f.fileMode = o.String("file_mode", 0, "permissions of new models and logs, in octal", "0600")
	f.declareMemory(o)
	f.advertise = o.String("advertise", 0, "name or address at which others reach this process, if it does not listen there, as behind published ports", "")
}

// mode returns the permissions of new files.
func (f *flags) mode() (os.FileMode, error) {
	n, err := strconv.ParseUint(*f.fileMode, 8, 32)
	if err != nil || n&^0o666 != 0 || n&0o600 != 0o600 {
		return 0, fmt.Errorf("file_mode must be an octal number from 0600 to 0666, such as 0640: %s", *f.fileMode)
	}
	return os.FileMode(n), nil
}

func (f *flags) http() web.Settings {
	return web.Settings{Off: *f.noHTTP, Hosts: split(*f.httpHosts), Origins: split(*f.httpOrigins)}
}

// split returns the elements of a comma-separated list, or none if it is empty.
func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}
