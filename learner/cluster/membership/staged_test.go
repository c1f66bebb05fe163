package membership

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// A server can lose its session after it has staged its part.
func TestALoadNeedsItsStagedParts(t *testing.T) {
	lost := errors.New("a part is away")
	load := Replacement{
		Epoch: manifest.Epoch{Marker: 1}, Fits: func(string) bool { return true },
		Staged: func(manifest.Servers) error { return lost },
	}
	if next, err := load.Begin(manifest.Manifest{}, nil); !errors.Is(err, lost) || next.Epoch.Marker != 0 {
		t.Errorf("the load begins the epoch %+v, with the error %v", next.Epoch, err)
	}

	// The epoch may have begun although its answer was lost.
	if _, err := load.Begin(manifest.Manifest{Epoch: load.Epoch}, nil); err != nil {
		t.Errorf("a second attempt fails: %v", err)
	}
}
