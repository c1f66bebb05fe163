// Package statedir handles the state directories that an agent assigns to its servers on ZooKeeper. Agents, servers and
// jubactl use it.
//
// Unlike a --state directory, such a directory was not requested by the user, so it is used on a best-effort basis: it never
// keeps a server from starting or learning, and it leaves no record in ZooKeeper that later servers would have to satisfy.
package statedir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

// MethodCheck is a method of agents. It has no arguments, and returns why the agent cannot give its servers
// state directories, or an empty string.
const MethodCheck = "check_state"

// variable passes a State to a server.
const variable = "JUBATUS_AGENT_STATE"

// State is the state directory that an agent has assigned to a server.
type State struct {
	Dir string `json:"dir"`

	// Since is when the server's first process began. Files that were saved earlier at its address are not its own.
	Since time.Time `json:"since"`
}

// Variable returns the entry for the server's environment.
func (s State) Variable() string {
	text, _ := json.Marshal(s) // a string and a time of the clock are always valid
	return variable + "=" + string(text)
}

// FromEnvironment returns the state directory that this process has got from its agent, if any.
func FromEnvironment() (s State, ok bool) {
	err := json.Unmarshal([]byte(os.Getenv(variable)), &s)
	return s, err == nil && s.Dir != ""
}

// Prepare creates a directory, and returns an error unless files in it can be written and locked.
func Prepare(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, "probe-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())

	if err := files.Lock(f, files.TryExclusive); err != nil {
		return errors.Join(fmt.Errorf("lock %s: %w", f.Name(), err), f.Close())
	}
	_, err = f.Write(make([]byte, probeSize))
	return errors.Join(err, f.Close())
}

// probeSize is enough for the files of an empty model.
const probeSize = 64 << 10
