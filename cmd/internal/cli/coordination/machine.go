package coordination

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/files"
)

// Machine describes the part of this machine in the cluster that "jubatus up" runs.
// It is recorded in a directory, where all programs on the machine find it.
type Machine struct {
	Dir string `json:"-"`

	Address   string   `json:"address"`    // the address at which other machines reach this one
	Port      int      `json:"port"`       // the agent's port
	CoordPort int      `json:"coord_port"` // the port of the machine's etcd member
	Members   []string `json:"members"`    // slots of the ensemble's members on other machines

	Advertised  bool `json:"advertised,omitempty"`   // Address is a name, or is translated by the network
	GatewayPort int  `json:"gateway_port,omitempty"` // 0 for the default, negative for none
	Joined      bool `json:"joined,omitempty"`       // whether another machine has founded the cluster; absent in files of releases up to 1.4.0
	MaxServers  int  `json:"max_servers,omitempty"`  // 0 for the default

	// ListensOnAll is set if "jubatus up" has chosen an address other than the machine's first. The processes then
	// listen on all addresses, as they do with the default address.
	ListensOnAll bool `json:"listens_on_all,omitempty"`
}

// DefaultGatewayPort is the port on which a machine serves all models.
const DefaultGatewayPort = 9197

// Gateway returns the port of the machine's gateway, or 0 if it has none.
func (m *Machine) Gateway() int { return max(0, cmp.Or(m.GatewayPort, DefaultGatewayPort)) }

// LocalGateway returns the address at which programs on the machine reach its gateway without certificates.
func (m *Machine) LocalGateway() string {
	host := "localhost"
	if net.ParseIP(m.Address).IsLoopback() {
		host = m.Address
	}
	return net.JoinHostPort(host, strconv.Itoa(m.Gateway()))
}

const machineFile = "machine.json"

// systemDir returns where programs look if this user runs no cluster.
func systemDir() string { return filepath.Join(files.SystemStateDir, "up") }

// IsService reports whether the machine has the directory of the system's service.
func (m *Machine) IsService() bool { return m.Dir == systemDir() }

// MachineDir returns the default directory, which is the system's for a user without a home directory. It may be a link.
func MachineDir() string {
	if state, err := files.StateDir(); err == nil {
		return filepath.Join(state, "up")
	}
	return systemDir()
}

// ThisMachine returns the description in the default directory or in
// /var/lib/jubatus/up. It returns nil if there is none, or if this user cannot read it.
func ThisMachine() *Machine {
	for _, dir := range []string{MachineDir(), systemDir()} {
		if m, err := ReadMachine(dir); m != nil && err == nil {
			return m
		}
	}
	return nil
}

// OfThisMachine returns the location of the cluster that "jubatus up" runs on this machine, or otherwise if there is none.
func OfThisMachine(otherwise Location) Location {
	if m := ThisMachine(); m != nil {
		return Location{Cluster: m.Cluster()}
	}
	return otherwise
}

// Publish links the machine's directory from the default directory, so that other programs on this machine find
// the description. It reports whether they do, which is false if the default directory belongs to another cluster.
func (m *Machine) Publish() bool {
	link := MachineDir()
	if link == m.Dir || m.Dir == systemDir() || link == systemDir() {
		return link == m.Dir || m.Dir == systemDir()
	}
	if _, err := os.Stat(link); errors.Is(err, fs.ErrNotExist) {
		_ = os.Remove(link) // a link to a directory that was deleted
		_ = os.MkdirAll(filepath.Dir(link), 0o700)
		_ = os.Symlink(m.Dir, link)
	}
	return sameDirectory(link, m.Dir)
}

// ReadMachine reads the description of a machine from a directory. It returns nil if
// there is none.
func ReadMachine(dir string) (*Machine, error) {
	text, err := os.ReadFile(filepath.Join(dir, machineFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	m := &Machine{Dir: dir}
	if err == nil {
		err = json.Unmarshal(text, m)
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster of this machine: %w", err)
	}
	return m, nil
}

// Write records the description in its directory, which must exist.
func (m *Machine) Write() error {
	text, err := json.MarshalIndent(m, "", "\t")
	if err == nil {
		err = files.Update(filepath.Join(m.Dir, machineFile), append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("record the cluster of this machine: %w", err)
	}
	return nil
}

const optionsFile = "options.json"

// Options returns the options that the last start has recorded, by name, or none if there was no such start.
func (m *Machine) Options() (options map[string]string, err error) {
	path := filepath.Join(m.Dir, optionsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &options)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the options of the last start: %w. Delete %s, and give all options again", err, path)
	}
	return options, nil
}

// RecordOptions records the options of a start.
func (m *Machine) RecordOptions(options map[string]string) error {
	text, _ := json.Marshal(options) // cannot fail for a map of strings
	return files.Update(filepath.Join(m.Dir, optionsFile), append(text, '\n'))
}

// maxMembers leaves room for the machine's own slot in a list.
const maxMembers = 8

// SetMembers records the slots of the cluster's members, so that this machine finds them
// again.
func (m *Machine) SetMembers(slots []string) error {
	others := slices.DeleteFunc(slices.Clone(slots), func(s string) bool { return s == m.Slot() })
	others = others[:min(len(others), maxMembers)]
	if slices.Equal(others, m.Members) {
		return nil
	}
	m.Members = others
	return m.Write()
}

// TLS returns the directory with the machine's certificates.
func (m *Machine) TLS() string { return filepath.Join(m.Dir, "tls") }

// Owns reports whether dir is the directory with the machine's certificates, possibly by another path.
func (m *Machine) Owns(dir string) bool { return sameDirectory(m.TLS(), dir) }

// sameDirectory reports whether two paths lead to one directory. Either may contain links, as /tmp is one on macOS.
func sameDirectory(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// Slot returns the machine's slot in the cluster's ensemble.
func (m *Machine) Slot() string { return net.JoinHostPort(m.Address, strconv.Itoa(m.CoordPort)) }

// Cluster returns the machine's list of slots, its own first.
func (m *Machine) Cluster() string {
	return strings.Join(append([]string{m.Slot()}, m.Members...), ",")
}

// In reports whether a list of slots names this machine's cluster.
func (m *Machine) In(list string) bool {
	own, err := ensemble.ParseSlots(m.Cluster())
	if err != nil {
		return false
	}
	slots, err := ensemble.ParseSlots(list)
	return err == nil && slices.ContainsFunc(slots, func(s ensemble.Slot) bool { return slices.Contains(own, s) })
}

// Data returns the directory of the machine's part of the coordination service.
func (m *Machine) Data() string { return filepath.Join(m.Dir, "coordination") }

// Sources returns the directory with the files that the machine's agent is to load into models.
func (m *Machine) Sources() wanted.Files { return wanted.Files(filepath.Join(m.Dir, "sources")) }
