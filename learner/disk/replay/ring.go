package replay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// The effect of some changes depends on the keys that their server owns. A replay may run under another hash ring, or in a
// process that has none, so the journal has a record of the ring before such changes. That record has no method and no arguments,
// which makes earlier releases skip it.

// ringRecord is the content of a record of the ring. Its layout has no tokens if the manifest has no ring.
type ringRecord struct {
	Server string          `json:"server"`
	Layout manifest.Layout `json:"layout"`
}

// RingTracker decides when a journal needs a record of the ring. The zero value needs one at once.
type RingTracker struct {
	mu        sync.Mutex
	placement *manifest.Placement // the placement from which written was made
	written   []byte              // the content of the last record, or nil
}

// Next returns the content of the record that must precede the next change, or nil if the last one still holds.
// The placement is nil if the manifest has no ring.
func (t *RingTracker) Next(server string, placement *manifest.Placement) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.written != nil && placement == t.placement {
		return nil
	}
	t.placement = placement

	record := ringRecord{Server: server}
	if placement != nil {
		record.Layout = placement.Ring.Layout()
	}
	content, _ := json.Marshal(record) // maps of strings are always valid

	// Most changes of the manifest leave the layout as it is.
	if bytes.Equal(content, t.written) {
		return nil
	}
	t.written = content
	return content
}

// Reset makes the next change need a record. It is called where a checkpoint begins, since a replay can start there.
func (t *RingTracker) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.written = nil
}

// IsRing reports whether a record describes the ring.
func IsRing(c *engine.Change) bool { return c.Method == "" && len(c.Outside) > 0 }

// ReadRing returns the keys that the server owned according to a record of the ring.
func ReadRing(c *engine.Change) (engine.Keys, error) {
	var record ringRecord
	if err := json.Unmarshal(c.Outside, &record); err != nil {
		return nil, fmt.Errorf("read the ring: %w", err)
	}
	return pastKeys{record.Server, record.Layout.Table()}, nil
}

// pastKeys implements engine.Keys for a ring in the journal.
type pastKeys struct {
	server string
	table  manifest.Table
}

func (k pastKeys) Recorded() bool { return k.table.Len() > 0 }

func (k pastKeys) Owns(key []byte, copies int) bool { return k.table.Owns(k.server, key, copies) }
