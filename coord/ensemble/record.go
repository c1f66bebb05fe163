package ensemble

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

// Record is the membership file in an etcd member's directory: it says which ensemble the slot (the member's address)
// has joined. It is written before the member first starts, and replaced atomically.
type Record struct {
	// Permanent is set once the slot has joined the ensemble for good. That happens before the ensemble accepts its
	// first write from a client. The file is then never deleted, so the slot never again takes part in founding another
	// ensemble. Until Permanent is set, the ensemble is still forming, and may be discarded.
	Permanent bool `json:"permanent"`

	// Encrypted is set once the members accept connections with TLS only.
	Encrypted bool `json:"encrypted,omitempty"`

	Ensemble ID `json:"ensemble"`
	Member   ID `json:"member"` // the id of the local member

	// Token is a random value that the founder has chosen, and from which the ensemble's id is derived.
	Token string `json:"token"`

	// Founder is the address of the first member of the ensemble.
	Founder string `json:"founder"`

	// Address is the address under which the ensemble knows the local member.
	Address string `json:"address"`

	// Wanted lists the addresses that should have a voting member.
	Wanted []string `json:"wanted,omitempty"`

	// Former lists the addresses that were once in Wanted, so that this ensemble is recognized when a process is
	// started with an outdated cluster list.
	Former []string `json:"former,omitempty"`

	// Members lists the ensemble's members, as the local one last reported them.
	Members []Member `json:"members,omitempty"`

	// Ancestors has the id of the ensemble, and the ids of the ensembles that it has replaced.
	Ancestors []ID `json:"ancestors,omitempty"`
}

// Member is a member of an ensemble.
type Member struct {
	ID ID `json:"id"`

	// Address is the member's host and client port, in the form that ParseSlots reads.
	Address string `json:"address"`

	// Peer is the host:port at which the other members reach it.
	Peer    string `json:"peer"`
	Learner bool   `json:"learner,omitempty"`
}

const recordFile = "record"

// readMembershipRecord returns the membership file in dir, or nil if there is none. If the file is unreadable,
// readMembershipRecord returns both the error and a Record with Permanent set: the file's existence shows that the slot
// has joined an ensemble, so it must not found another.
func readMembershipRecord(dir string) (*Record, error) {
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

// writeMembershipRecord atomically replaces the membership file in dir with r.
func writeMembershipRecord(dir string, r Record) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = files.Replace(filepath.Join(dir, recordFile), append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write the slot's record: %w", err)
	}
	return nil
}

// joinAddresses joins addresses with commas, as on the command line and in the ensemble's keys.
func joinAddresses(addresses []string) string { return strings.Join(addresses, ",") }
