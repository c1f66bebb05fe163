package versions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/internal/files"
	formats "github.com/jubatus/jubatus-go/internal/format"
)

// Options are a server's settings for archiving versions. The zero value archives none.
type Options struct {
	// Store is in the state directory of a standalone server. In a cluster, it is the store of the machine's agent.
	Store Store

	// Every and For change the policy of a standalone server, as in Policy.With.
	Every, For string

	// Name is the name by which clients call the cluster's model.
	Name string
	// Keep asks an agent to archive a version of the cluster's model, if its policy keeps versions. It may be nil.
	Keep func(context.Context, Request) error
}

// Standalone is what the store of a standalone server records besides its versions.
type Standalone struct {
	Format uint64 `json:"format"`
	Policy
	Last uint64 `json:"last"` // the highest number that a version has had
	// Epoch counts the replacements of the model. Base is the number of examples with which the current epoch began.
	Epoch uint64 `json:"epoch,omitempty"`
	Base  uint64 `json:"base,omitempty"`
}

func (s Store) policyFile() string { return filepath.Join(string(s), "policy.json") }

// Configure changes the recorded policy of a standalone server as in Policy.With, and returns the record.
func (s Store) Configure(every, span string) (r Standalone, err error) {
	text, err := os.ReadFile(s.policyFile())
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if later := formats.Check(s.policyFile(), r.Format, format); later != nil {
		return r, later
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, fmt.Errorf("%s cannot be read: delete it, and repeat --keep_every and --keep_for: %w", s.policyFile(), err)
	}
	before := r.Policy
	if r.Policy, err = before.With(every, span); err != nil || r.Policy == before {
		return r, err
	}
	return r, s.Record(r)
}

// Record stores the record of a standalone server.
func (s Store) Record(r Standalone) error {
	r.Format = format
	text, _ := json.Marshal(r) // it has only integers
	if err := files.MkdirAll(string(s)); err != nil {
		return err
	}
	return files.Replace(s.policyFile(), text)
}
