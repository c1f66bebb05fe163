package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const host = "127.0.0.1"

// showOptions are the servers' options during the demonstration. They mix only on request, which makes the effect
// visible. Their sessions are short, because a restarted server waits until its earlier session has expired.
var showOptions = []string{"--interval_sec", "0", "--interval_count", "0", "--zookeeper_timeout", "4"}

// fleet contains the processes of a cluster, which run this program.
type fleet struct {
	dir     string
	self    string // the path of this program
	certs   *cert.Folder
	slots   []ensemble.Slot
	nodes   []*node
	proxies []*node // one for each node, in the same order
}

// node is a server with its etcd member, or a proxy.
type node struct {
	name    string
	port    int
	slot    string   // the member's address, or ensemble.SlotNone
	disk    string   // the folder with the data of the server and the member; set by launch
	process *process // nil while it should not run
}

func (n *node) addr() string { return address(n.port) }

func address(port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// kill kills the node's processes, and returns their ids.
func (n *node) kill() ([]string, error) {
	pids, err := n.process.kill()
	n.process = nil
	// Only its parent can wait for a member, but its port closes when it has ended.
	for end := time.Now().Add(callTimeout); n.slot != ensemble.SlotNone && !isFree(n.slot); time.Sleep(pollPeriod) {
		if time.Now().After(end) {
			return pids, errors.Join(err, fmt.Errorf("%s is still in use", n.slot))
		}
	}
	return pids, err
}

// newFleet chooses ports, and creates certificates. A fleet to keep gets a copy of the program, because "go run"
// deletes the executable.
func newFleet(dir string, keep bool) (*fleet, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find own executable: %w", err)
	}
	if keep {
		if self, err = install(self, dir); err != nil {
			return nil, err
		}
	}
	first, err := freePorts(4 * servers)
	if err != nil {
		return nil, err
	}
	certs, err := createCertificates(filepath.Join(dir, "tls"))
	if err != nil {
		return nil, fmt.Errorf("create certificates: %w", err)
	}
	f := &fleet{dir: dir, self: self, certs: certs}
	for i := range servers {
		port := first + 4*i
		slot := ensemble.Slot{Host: host, Port: port + 1, PeerPort: port + 2}
		f.slots = append(f.slots, slot)
		f.nodes = append(f.nodes, &node{name: fmt.Sprint("node ", i+1), port: port, slot: slot.Addr()})
		f.proxies = append(f.proxies, &node{name: fmt.Sprint("proxy ", i+1), port: port + 3, slot: ensemble.SlotNone})
	}
	return f, nil
}

// certificateLifetime is how long a cluster that is left running works.
const certificateLifetime = 365 * 24 * time.Hour

// createCertificates writes the folder that all nodes share. Without one, they would trust every account of this machine.
func createCertificates(dir string) (*cert.Folder, error) {
	authority, err := cert.NewAuthority()
	if err != nil {
		return nil, err
	}
	node := cert.Subject{Caller: cert.Caller{Name: host, Role: cert.Node}, Addrs: []net.IP{net.ParseIP(host)}}
	if err := authority.WriteFolder(dir, node, certificateLifetime); err != nil {
		return nil, err
	}
	return cert.Open(dir)
}

// install copies the program into a folder.
func install(program, dir string) (path string, err error) {
	path = filepath.Join(dir, "jubatus")
	from, err := os.Open(program)
	if err != nil {
		return "", fmt.Errorf("copy the program: %w", err)
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o700)
	if err != nil {
		return "", fmt.Errorf("copy the program: %w", err)
	}
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Close()); err != nil {
		return "", fmt.Errorf("copy the program: %w", err)
	}
	return path, nil
}

func (f *fleet) config() string { return filepath.Join(f.dir, "config.json") }

// start starts the nodes, and then the proxies.
func (f *fleet) start(ctx context.Context) error {
	configuration, _ := docs.Starter(typ)
	if err := os.WriteFile(f.config(), configuration, 0o600); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	for _, n := range f.nodes {
		if err := f.launchServer(n, showOptions...); err != nil {
			return err
		}
	}
	if err := f.awaitReady(ctx); err != nil {
		return err
	}
	for _, proxy := range f.proxies {
		if err := f.launchProxy(proxy); err != nil {
			return err
		}
	}
	return f.awaitReady(ctx)
}

// proxyOf returns the proxy that fails together with a node, as if they shared a machine.
func (f *fleet) proxyOf(n *node) *node { return f.proxies[slices.Index(f.nodes, n)] }

// proxyList returns the addresses of all proxies, as clients take them.
func (f *fleet) proxyList() string {
	var addrs []string
	for _, proxy := range f.proxies {
		addrs = append(addrs, proxy.addr())
	}
	return strings.Join(addrs, ",")
}

func (f *fleet) launchProxy(n *node) error { return f.launch("jubaclassifier_proxy", n) }

func (f *fleet) launchServer(n *node, args ...string) error {
	return f.launch("jubaclassifier", n, append([]string{"-n", name, "-d", f.dir, "-f", f.config()}, args...)...)
}

// launch starts the program of a node.
func (f *fleet) launch(program string, n *node, args ...string) (err error) {
	port := strconv.Itoa(n.port)
	n.disk = filepath.Join(f.dir, program+"_"+port)
	common := []string{
		program, "-b", host, "-p", port, "--tls", f.certs.Dir(),
		"--cluster", ensemble.String(f.slots), "--coord_slot", n.slot, "--coord_dir", n.disk,
	}

	// The nodes share an address, so they need names to count as different machines.
	env := append(os.Environ(), coordination.MachineVariable+"="+n.name)
	n.process, err = startProcess(&exec.Cmd{Path: f.self, Args: append(common, args...), Dir: f.dir, Env: env}, n.disk+".log")
	return err
}

// share restarts the servers, one after the other, so that they share what they
// learn at once and not only on request.
func (f *fleet) share(ctx context.Context) error {
	for _, n := range f.nodes {
		if err := n.process.pause(); err != nil {
			return fmt.Errorf("stop %s: %w", n.name, err)
		}
		if err := f.launchServer(n); err != nil {
			return err
		}
		if err := f.awaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// started returns the nodes and proxies that should be running.
func (f *fleet) started() (nodes []*node) {
	for _, n := range slices.Concat(f.nodes, f.proxies) {
		if n.process != nil {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// until repeats a check until it succeeds. It fails if a process ends, or with the check's error after stepTimeout.
func (f *fleet) until(ctx context.Context, check func(context.Context) error) error {
	end := time.Now().Add(stepTimeout)
	ctx, cancel := context.WithDeadline(ctx, end.Add(callTimeout))
	defer cancel()
	for {
		if err := f.broken(); err != nil {
			return err
		}
		if err := check(ctx); err == nil || time.Now().After(end) || !wait.Sleep(ctx, pollPeriod) {
			return err
		}
	}
}

// awaitReady waits until all started processes answer calls, and their members vote.
func (f *fleet) awaitReady(ctx context.Context) error {
	for _, n := range f.started() {
		if err := f.until(ctx, n.ready); err != nil {
			return fmt.Errorf("%s is not ready: %w", n.name, err)
		}
	}
	_, err := f.awaitLeader(ctx)
	return err
}

func (n *node) ready(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.addr()+"/readyz", nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// awaitLeader returns the node of etcd's leader, once the members of all started nodes vote.
func (f *fleet) awaitLeader(ctx context.Context) (leader *node, err error) {
	err = f.until(ctx, func(ctx context.Context) error {
		answers := ensemble.Ask(ctx, f.certs, ensemble.Addrs(f.slots))
		leader = nil
		for _, n := range f.nodes {
			switch a := answers[n.slot]; {
			case n.process == nil:
			case a == nil || a.Member == nil || a.Member.Learner:
				return fmt.Errorf("the etcd member of %s does not vote", n.name)
			case a.Member.Leader:
				leader = n
			}
		}
		if leader == nil {
			return errors.New("etcd has no leader")
		}
		return nil
	})
	return leader, err
}

// broken returns an error if a process has ended.
func (f *fleet) broken() error {
	for _, n := range f.started() {
		if p := n.process; p.ended() {
			text, _ := os.ReadFile(p.log) // without a log, the error contains no output
			return fmt.Errorf("%s has ended: %s\n%s", n.name, p.ProcessState, text)
		}
	}
	return nil
}

// stop kills all processes, whose data are not needed anymore.
func (f *fleet) stop() error {
	var failures []error
	for _, n := range f.started() {
		_, err := n.kill()
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

func (f *fleet) pids() []string {
	var pids []string
	for _, n := range f.started() {
		pids = append(pids, strconv.Itoa(n.process.Process.Pid))
	}
	return pids
}

// The demo's ports are below the ephemeral ones, so that no outgoing connection takes the port of a killed node.
const minPort, maxPort = 6700, 9000

// freePorts returns the first of n consecutive free ports.
func freePorts(n int) (int, error) {
	for range 100 {
		first := minPort + rand.N(maxPort-minPort-n)
		free := 0
		for free < n && isFree(address(first+free)) {
			free++
		}
		if free == n {
			return first, nil
		}
	}
	return 0, fmt.Errorf("%s has no %d free ports in a row from %d to %d", host, n, minPort, maxPort)
}

func isFree(addr string) bool {
	l, err := net.Listen("tcp4", addr)
	return err == nil && l.Close() == nil
}
