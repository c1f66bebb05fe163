package ensemble

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file has the code of the child process in which an etcd member runs. The member needs a process of its own
// because etcd exits when the disk fails or its data is inconsistent, and because a panic in one of its goroutines
// cannot be recovered. Such a failure must not end the Jubatus server that hosts the member, which would lose its
// model.

// processName is the name of a member's process in the process list. Main recognizes such a process by it.
const processName = "jubatus-member"

// Files that the process inherits, besides stdin, stdout and stderr.
const (
	lockFD     = 3 // keeps the member's directory locked while the process runs
	listenerFD = 4 // the listening socket of the client port
)

// exitDamaged is the exit code if the data is damaged.
const exitDamaged = 3

const (
	// stopTimeout is the time for a clean stop. After it the process exits, which
	// is like a crash and does not damage the data.
	stopTimeout = 3 * time.Second

	// leaderTransferTimeout is how much of stopTimeout the transfer of leadership may take.
	leaderTransferTimeout = 500 * time.Millisecond
)

// A launchSpec has the settings of the etcd member that a child process is to run. That process reads it from the first
// line of its standard input.
type launchSpec struct {
	Slot Slot `json:"slot"`

	// Listen is the IP address on which the member listens.
	Listen string       `json:"listen"`
	Folder memberFolder `json:"folder"`
	List   []string     `json:"list"`

	// Process identifies the parent process, which has started the member.
	Process Process `json:"process"`

	// Secret is what the parent process sends first on a connection, so that the member accepts calls that it refuses
	// from other clients.
	Secret string `json:"secret"`

	// TLS is the directory of the certificates, or is empty.
	TLS string `json:"tls"`

	// Quota is the maximum size of the data in bytes. Calm is how long disk space must be unused before the member
	// defragments its database.
	Quota int64         `json:"quota"`
	Calm  time.Duration `json:"calm"`

	// Token, Initial and Found are only set for a member's first start. Initial maps the names of all members to their
	// peer URLs. Found is set if the member founds a new ensemble, whose id is then derived from Token.
	Token   string            `json:"token,omitempty"`
	Initial map[string]string `json:"initial,omitempty"`
	Found   bool              `json:"found,omitempty"`

	// Peers has the members' peer addresses, if any has changed since the last start.
	Peers map[ID]string `json:"peers,omitempty"`
}

// Main runs an etcd member if this process was started for that, and then exits. Otherwise it returns at once. Every
// program that calls Start must call Main first.
func Main() {
	if len(os.Args) == 0 || os.Args[0] != processName {
		return
	}

	// Ignore signals: the member stops when the hosting process closes its standard input.
	signal.Ignore(syscall.SIGPIPE, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)

	// Set the name that ps and top show. That works only on Linux; elsewhere the process keeps the program's name.
	_ = os.WriteFile("/proc/self/comm", []byte(processName), 0)
	logger := slog.New(slog.NewJSONHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelDebug}))
	err := serveMember(os.Stdin, logger)
	if err == nil {
		os.Exit(0)
	}
	logger.Error(err.Error(), reasonKey, true)
	if errors.As(err, new(*damageError)) {
		os.Exit(exitDamaged)
	}
	os.Exit(1)
}

// serveMember runs a member until its input ends.
func serveMember(input io.Reader, logger *slog.Logger) error {
	in := bufio.NewReader(input)
	line, err := in.ReadBytes('\n')
	if err != nil {
		return fmt.Errorf("read what to run: %w", err)
	}
	var l launchSpec
	if err := json.Unmarshal(line, &l); err != nil {
		return fmt.Errorf("read what to run: %w", err)
	}
	stop := make(chan struct{})
	go func() {
		// The input ends when the hosting process closes the pipe or exits. Then stop the member, and exit after
		// stopTimeout even if the member has not stopped by then.
		_, _ = io.Copy(io.Discard, in)
		close(stop)
		time.Sleep(stopTimeout)
		os.Exit(1)
	}()
	listener, err := net.FileListener(os.NewFile(listenerFD, "client port"))
	if err != nil {
		return fmt.Errorf("listen for clients: %w", err)
	}
	if err := verifyData(l.Folder.dataDir()); err != nil {
		return err
	}
	logger.Debug("the data is verified", verifiedKey, true)
	if len(l.Peers) > 0 {
		if err := rewritePeerAddresses(l.Folder.dataDir(), l.Peers); err != nil {
			return err
		}
	}
	var certs *cert.Folder
	if l.TLS != "" {
		if certs, err = cert.Open(l.TLS); err != nil {
			return err
		}
	}
	etcd, err := embed.StartEtcd(etcdConfig(l, certs, logger))
	if err != nil {
		return fmt.Errorf("start etcd: %w", err)
	}
	peers, err := servePeers(etcd.Server, l, certs)
	if err != nil {
		etcd.Close()
		return err
	}
	upkeep := newSpaceReclaimer(etcd.Server, l, logger)
	front := newClientPortServer(etcd.Server, upkeep, l, certs)
	front.serve(listener)
	defer func() {
		transferLeadership(etcd.Server)

		// Disconnect the clients before etcd stops, so that they switch to another member.
		front.stop()
		upkeep.close()
		etcd.Server.HardStop()
		peers.stop()
		etcd.Close()
	}()
	select {
	case <-stop:
		return nil
	case err := <-etcd.Err():
		return fmt.Errorf("etcd failed: %w", err)
	case <-etcd.Server.StopNotify():
		return errors.New("etcd has stopped")
	}
}

// transferLeadership lets another member lead, if this one does. If that fails
// or takes too long, the others elect a leader later.
func transferLeadership(server *etcdserver.EtcdServer) {
	done := make(chan struct{})

	// If the timeout below expires, this goroutine keeps running, at most until the server stops.
	go func() {
		defer close(done)
		_ = server.TryTransferLeadershipOnShutdown()
	}()
	select {
	case <-done:
	case <-time.After(leaderTransferTimeout):
	}
}
