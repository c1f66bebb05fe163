package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/files"
)

// ID identifies an ensemble or one of its members, as etcd does. Its text is
// hexadecimal, as etcdctl prints it.
type ID uint64

// String returns the id as etcdctl prints it.
func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 16, 64)
	*id = ID(n)
	return err
}

// Record is the file in a slot's folder that identifies the ensemble to which
// the slot belongs. It is written before the member first starts, and replaced
// atomically.
type Record struct {
	// Permanent is set before the ensemble accepts its first write. A permanent
	// record is never deleted, so that the slot never again counts as one that
	// did not join. Until then the ensemble is still forming, and may be
	// forgotten.
	Permanent bool `json:"permanent"`

	// Encrypted is set once the members accept connections with TLS only.
	Encrypted bool `json:"encrypted,omitempty"`

	Ensemble ID     `json:"ensemble"`
	Member   ID     `json:"member"`  // this slot's member
	Token    string `json:"token"`   // random, chosen by the founder
	Founder  string `json:"founder"` // address of the slot that founded the ensemble
	Address  string `json:"address"` // of this slot, as the ensemble has it

	Wanted    []string `json:"wanted,omitempty"`    // addresses of the slots that should have a member
	Former    []string `json:"former,omitempty"`    // addresses that were wanted before
	Members   []Member `json:"members,omitempty"`   // as last reported
	Ancestors []ID     `json:"ancestors,omitempty"` // the ensemble itself, and those that it replaces
}

// Member is a member of an ensemble.
type Member struct {
	ID      ID     `json:"id"`
	Address string `json:"address"` // of its slot
	Peer    string `json:"peer"`    // host:port where the other members reach it
	Learner bool   `json:"learner,omitempty"`
}

const recordFile = "record"

// readRecord returns the record in a folder, or nil if there is none. For an
// unreadable one it returns a permanent record, since the slot did join an
// ensemble.
func readRecord(dir string) (*Record, error) {
	text, err := os.ReadFile(filepath.Join(dir, recordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	r := &Record{}
	if err == nil {
		err = json.Unmarshal(text, r)
	}
	if err != nil {
		return &Record{Permanent: true}, fmt.Errorf("read the slot's record: %w", err)
	}
	return r, nil
}

// writeRecord replaces the record in a folder.
func writeRecord(dir string, r Record) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = files.Replace(filepath.Join(dir, recordFile), append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write the slot's record: %w", err)
	}
	return nil
}

// joinAddresses returns addresses in the form of the command line.
func joinAddresses(addresses []string) string { return strings.Join(addresses, ",") }
