package manifest

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/format"
)

// The versions of the format. The low-water mark of release e1f43a6 has none.
const (
	firstVersion = 1
	// machinesVersion has layouts with machines. Releases before 1.6.0 would send calls to the wrong owners.
	machinesVersion = 2
)

// stored is the JSON form of a manifest. Release e1f43a6 expects a number for "clears", so its
// servers refuse the record instead of overwriting it.
type stored struct {
	Version uint64 `json:"version"`
	Clears  string `json:"clears"`
	Manifest
}

// Parse reads what Text has written. An empty text is a legacy record that demands nothing.
func Parse(text []byte) (Manifest, error) {
	var head struct{ Version uint64 }
	if len(text) > 0 {
		if err := json.Unmarshal(text, &head); err != nil {
			return Manifest{}, fmt.Errorf("read the cluster's manifest: %w", err)
		}
	}
	if head.Version == 0 {
		f, err := changes.ParseLowWaterMark(text)
		return Manifest{Legacy: true, Epoch: Epoch{Number: f.Epoch, Config: f.Config}, LowWaterMark: f.Changes}, err
	}
	if err := format.Check("the cluster's manifest", head.Version, machinesVersion); err != nil {
		return Manifest{}, err
	}
	var s stored
	if err := json.Unmarshal(text, &s); err != nil {
		return Manifest{}, fmt.Errorf("read the cluster's manifest: %w", err)
	}
	return s.Manifest, nil
}

// Text returns the manifest as indented JSON in the earliest version that can express it, or a
// legacy record as release e1f43a6 wrote it.
func (m Manifest) Text() []byte {
	if m.Legacy {
		return m.LegacyLowWaterMark().Text()
	}
	if m.LowWaterMark == nil {
		m.LowWaterMark = changes.VersionVector{}
	}
	m = m.keep(func(string, Member) bool { return true }) // makes the roster non-nil, so that it is not encoded as null

	version := uint64(firstVersion)
	if slices.ContainsFunc(m.Ring.Layouts, Layout.spread) {
		version = machinesVersion
	}

	text, err := json.MarshalIndent(stored{version, "see epoch", m}, "", "  ")
	if err != nil {
		panic(err) // cannot happen: the value has only numbers and strings
	}
	return text
}
