package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/format"
)

const (
	cardName    = "member.json"
	cardVersion = 1
	maxCard     = 64 << 20 // bytes; it contains the configuration
)

// card is the file that makes a state directory a server of a cluster.
type card struct {
	Version uint64 `json:"version"`
	ID      string `json:"id"`
	Type    string `json:"type"`
	Name    string `json:"name"`
	Service string `json:"service"` // see coord.ID
	Hosts   string `json:"hosts"`   // the coordination service's hosts, as the user gave them
	// Leaving is set from just before the server removes itself from the roster until it is admitted again.
	Leaving  bool            `json:"leaving,omitempty"`
	Manifest json.RawMessage `json:"manifest,omitempty"` // the last manifest that the server has read

	cached manifest.Manifest // Legacy if there is none
}

// readCard returns the card in a directory. Its ID is empty if there is none.
func readCard(dir string) (card, error) {
	none := card{cached: manifest.Manifest{Legacy: true}}
	path := filepath.Join(dir, cardName)
	text, err := files.Read(path, maxCard)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	}
	var c card
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err == nil {
		if err := format.Check(path, c.Version, cardVersion); err != nil {
			return none, err
		}
		c.cached, err = manifest.Parse(c.Manifest)
	}
	if err != nil {
		return none, fmt.Errorf("%s cannot be read; if it is damaged, delete it, and the server joins with a new id: %w", path, err)
	}
	return c, nil
}

func (c card) text() []byte {
	c.Version, c.Manifest = cardVersion, nil
	if !c.cached.Legacy {
		c.Manifest = c.cached.Text()
	}
	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		panic(err) // the manifest's text is valid
	}
	return append(text, '\n')
}

// serving reports whether the server was in the roster when it last knew the manifest.
func (c card) serving() bool { return !c.Leaving && c.cached.Has(c.ID) }

// Detach removes a state directory's cluster membership, so that a standalone server can use it.
func Detach(dir string) error {
	if err := os.Remove(filepath.Join(dir, cardName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("take the state directory out of its cluster: %w", err)
	}
	return nil
}
