package model

import (
	"bytes"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/modelfile"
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

func TestOlderMachinesGetWhatTheyAccept(t *testing.T) {
	const whole = `{"kind": "time", "notation": "dmy", "zone": "UTC"}`
	for unknown, want := range map[string]string{
		"nothing":  whole,
		"notation": `{"kind": "time", "zone": "UTC"}`,
		"zone":     `{"kind": "time"}`,
		"kind":     whole,
	} {
		if got := accepted(whole, func(text string) bool { return strings.Contains(text, unknown) }); got != want {
			t.Errorf("a machine that rejects %q gets %s, want %s", unknown, got, want)
		}
	}
}

// An earlier server begins an empty model if a guess changes, so the command must not promise to keep it.
func TestOtherGuessWithEarlierMachine(t *testing.T) {
	guessing := func(kind string) string { return `{"columns": {"x": {"kind": "` + kind + `", "guessed": true}}}` }
	next, _ := config.Parse([]byte(guessing("text")))
	for release, want := range map[string]bool{"1.7.0": false, "1.8.0": true} {
		machines := []wanted.Machine{{Release: "1.8.0"}, {Release: release}}
		if keepsModel("classifier", guessing("number"), next, machines) != want {
			t.Errorf("with a machine of %s: want %t", release, want)
		}
	}
}
