package programs

import (
	"fmt"
	"path/filepath"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/folders"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// noState is the value of --state for servers that keep nothing.
const noState = "none"

// The values of --copies.
const oneCopy, twoCopies = "1", "2"

// declareState declares the options to keep what a server learns.
func (r *server) declareState(o *option.Set) {
	o.StringVar(&r.state, "state", 0, "directory in which the server keeps all that it learns, to continue after a restart, or none; in a cluster, there is one by default, except for edition 1 on ZooKeeper", "")
	o.StringVar(&r.sync, "sync", 0, "what answered calls survive with a state directory: process (kill -9), second or always (power failures)",
		string(durable.Always), string(durable.Process), string(durable.Second), string(durable.Always))
	o.StringVar(&r.copies, "copies", 0, "how many machines must have an update before it is answered, if the model has several: 2, or 1 to keep learning alone",
		twoCopies, oneCopy, twoCopies)
	o.BoolVar(&r.acceptLoss, "accept_loss", 0, "let the cluster continue with the newest model that is left, although its servers had more on disk before")
}

// settleState checks the options of declareState, and determines the state directory.
func (r *server) settleState() (err error) {
	hasDefault := r.state == "" && !r.location.IsZero() && r.mixer == mix.LinearMixer
	_, hasAgent := statedir.FromEnvironment()
	needsState := r.options.Given("sync") || r.acceptLoss
	switch {
	case hasDefault && r.location.Cluster != "", hasDefault && !hasAgent && needsState:
		return r.settleDefaultState()
	case hasDefault && !hasAgent:
		r.zooKeeperState = r.defaultState
	case r.state != "" && r.state != noState:
		if r.state, err = filepath.Abs(r.state); err != nil {
			return r.fatal(err)
		}
		r.stateDir = r.state
	case r.options.Given("sync"):
		return r.usageError("sync needs a state directory (--state)")
	case r.acceptLoss:
		return r.usageError("accept_loss needs a state directory (--state)")
	}
	return nil
}

// settleDefaultState chooses a directory if the user has named none. The server waits until it can use it.
func (r *server) settleDefaultState() (err error) {
	if r.configTest || r.Daemon { // a test needs no directory, and a daemon chooses its own
		return nil
	}
	if r.stateDir, err = r.defaultState(); err != nil {
		return r.fatal(err)
	}
	r.defaultDir = true
	return nil
}

// defaultState returns the default directory of this server. Like the state of agents, it is in the
// directory of the coordination data if that is given.
func (r *server) defaultState() (string, error) {
	base := r.Coordination.Dir
	if base == "" {
		var err error
		if base, err = files.StateDir(); err != nil {
			return "", fmt.Errorf("there is no default state directory, so choose one with --state, or none: %w", err)
		}
	}
	self := coord.Identity{Host: r.addr, Port: r.Port}
	if r.location.Cluster != "" {
		return filepath.Join(folders.States(base, r.typ, r.name), self.String()), nil
	}

	dir := filepath.Join(folders.States(filepath.Join(base, "zookeeper"), r.typ, r.name), self.String())
	// On ZooKeeper, rows belong to an address. So their directory has a folder to itself, in which no other server looks
	// for an unused one.
	if table, _ := service.Lookup(r.typ); table.Divided {
		dir = filepath.Join(dir, "state")
	}
	return dir, nil
}
