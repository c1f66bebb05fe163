package model

import (
	"bytes"
	"testing"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

func TestOnlyZonesAreRemoved(t *testing.T) {
	file := func(zone string) []byte {
		model := []byte{0x92, 1, 2}
		system := modelfile.System{Time: 7, Type: "classifier", ID: "learn", Config: `{"columns": {"at": {"kind": "time"` + zone + `}}}`}
		return append(modelfile.Head(system, model), model...)
	}
	if got, err := withConfig(file(`, "zone": "UTC"`), declared.WithoutZones); err != nil || !bytes.Equal(got, file("")) {
		t.Errorf("got %q, %v", got, err)
	}
}
