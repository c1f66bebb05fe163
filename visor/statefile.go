package visor

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
)

// DefaultStateDir returns the directory for the state files of agents:
// $XDG_STATE_HOME/jubatus/visor, or ~/.local/state/jubatus/visor.
func DefaultStateDir() (string, error) {
	state, err := files.StateDir()
	if err != nil {
		return "", fmt.Errorf("directory for the state of the agent: %w", err)
	}
	return filepath.Join(state, "visor"), nil
}

// stateFile is the file in which an agent records its children for the next agent.
type stateFile struct {
	path string

	// lastWritten is the content that save has last written.
	lastWritten string
}

// stateVersion is the version of the state file's format. A file without one has version 1, in
// which a server's options are only part of its command line.
const stateVersion = 2

// savedState is the content of a state file.
type savedState struct {
	// Boot identifies the boot of the machine during which the process ids are valid.
	Boot string `json:"boot"`

	// Where has the children's options for the coordination service. Only version 1 uses it.
	Where    []string             `json:"where,omitempty"`
	Children []*child             `json:"children"`
	Former   []lastPortAssignment `json:"former_ports,omitempty"`
}

// load reads the state that the previous agent saved. A missing file is not an
// error.
func (f *stateFile) load() (savedState, error) {
	text, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return savedState{}, nil
	}
	if err != nil {
		return savedState{}, fmt.Errorf("read children: %w", err)
	}
	r, err := decodeState(text)
	if err != nil {
		return savedState{}, fmt.Errorf("read children from %s: %w", f.path, err)
	}
	return r, nil
}

// decodeState decodes a state file of any version up to stateVersion. A child that cannot be
// converted is nil.
func decodeState(text []byte) (r savedState, err error) {
	var head struct {
		Version uint64 `json:"version"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return r, err
	}
	if err := format.Check("the file", head.Version, stateVersion); err != nil {
		return r, err
	}
	if err := json.Unmarshal(text, &r); err != nil || head.Version == stateVersion {
		return r, err
	}
	for i, c := range r.Children {
		if c == nil {
			continue
		}
		var ok bool
		c.Cluster = parseCoordinationAddress(r.Where)
		if c.Options, ok = parseOptionsFromArgs(&c.serverSpec); !ok {
			r.Children[i] = nil
		}
	}
	r.Where = nil
	return r, nil
}

// backUp makes a backup of the state file, and returns the backup's name. That is needed if the file has children that
// this agent will not take over, and would therefore omit when it saves the file.
func (f *stateFile) backUp() (string, error) {
	path := f.path + ".old"
	text, err := os.ReadFile(f.path)
	if err == nil {
		err = files.Replace(path, text)
	}
	if err != nil {
		return "", fmt.Errorf("copy the state file: %w", err)
	}
	return path, nil
}

// renameUnreadable renames a file that cannot be read and returns its new name.
func (f *stateFile) renameUnreadable() string {
	path := f.path + ".bad"
	if os.Rename(f.path, path) != nil {
		return f.path
	}
	return path
}

// save replaces the file if the state has changed.
func (f *stateFile) save(r savedState) error {
	text, err := json.MarshalIndent(struct {
		Version int `json:"version"`
		savedState
	}{stateVersion, r}, "", "\t")
	if err != nil {
		return fmt.Errorf("record children: %w", err)
	}
	if string(text) == f.lastWritten {
		return nil
	}
	if err := files.Replace(f.path, text); err != nil {
		return fmt.Errorf("record children: %w", err)
	}
	f.lastWritten = string(text)
	return nil
}
