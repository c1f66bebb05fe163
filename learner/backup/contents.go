package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"

	"github.com/jubatus/jubatus-go/internal/format"
)

const (
	// version is that of the format. Archives of release e1f43a6 have neither a version nor contents.
	version = 1
	// machinesVersion is that of contents in which a layout has machines. Releases before 1.6.0 would
	// take rows from the wrong owners.
	machinesVersion = 2

	versionName  = "version.json"  // the first entry
	contentsName = "contents.json" // the last entry

	maxContents = 16 << 20 // bytes
)

// contents lists what an archive must have.
type contents struct {
	Version  uint64                 `json:"version"`
	Files    []listedFile           `json:"files,omitempty"`
	Clusters map[string]description `json:"clusters,omitempty"` // the clusters that have models, by TYPE/NAME
	Missing  []string               `json:"missing,omitempty"`  // TYPE/NAME of the models that a partial backup lacks

	ZooKeeper map[string]Deployment `json:"zookeeper,omitempty"` // by TYPE/NAME, if the clusters ran there
}

type listedFile struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Server string `json:"server,omitempty"` // the id of the server that has sent a model
}

// description has the facts about a cluster that its model files do not contain.
type description struct {
	// Tokens are the layout of the ring; see manifest.Layout. Without them, the ring was that of the
	// servers' addresses.
	Tokens map[string]string `json:"tokens,omitempty"`
	// Machines has the machines of the layout; see manifest.Layout.
	Machines map[string]string `json:"machines,omitempty"`
	// LastID is at least the last number that the cluster's id generator had issued.
	LastID int64 `json:"last_id,omitempty"`
	// Away has the last addresses of the members that were away, by their ids.
	Away map[string]string `json:"away,omitempty"`
}

func readContents(name string, entry *io.SectionReader) (c contents, err error) {
	if entry.Size() > maxContents {
		return c, fmt.Errorf("%s has more than %d bytes", name, maxContents)
	}
	text, err := io.ReadAll(entry)
	var head struct{ Version uint64 }
	if err == nil {
		err = json.Unmarshal(text, &head)
	}
	if err == nil {
		if err := format.Check("the backup", head.Version, machinesVersion); err != nil {
			return c, err
		}
		err = json.Unmarshal(text, &c)
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", name, err)
	}
	return c, nil
}

// verify returns an error unless entry has the size and checksum that f lists. entry is nil if the archive lacks it.
func (f listedFile) verify(entry *io.SectionReader) error {
	if entry == nil {
		return fmt.Errorf("it lacks %.200q", f.Name)
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, io.NewSectionReader(entry, 0, entry.Size())); err != nil {
		return err
	}
	if entry.Size() != f.Size || hex.EncodeToString(hash.Sum(nil)) != f.SHA256 {
		return fmt.Errorf("%.200q does not have the size and the checksum that %s lists", f.Name, contentsName)
	}
	return nil
}
