package manifest

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/format"
)

var examples = []Manifest{
	{},
	{Legacy: true},
	{Legacy: true, Epoch: Epoch{Number: 3, Config: "{}"}, LowWaterMark: changes.VersionVector{1: 2}},
	{
		Cluster: "c", Revision: 4, Epoch: Epoch{Number: 5, Cause: "load", Marker: math.MaxUint64, Parts: true, Config: "{\"<ä>\": 1}\n"},
		LowWaterMark: changes.VersionVector{math.MaxUint64: 1, 2: math.MaxUint64}, Volatile: true, Uncommitted: true, LossAccepted: 6, Roster: members(a, v),
	},
}

// Release e1f43a6, whose parser is changes.ParseFloor, reads legacy records and refuses manifests.
func TestText(t *testing.T) {
	for _, m := range examples {
		got, err := Parse(m.Text())
		if diff := difference(m, got); diff != "" || err != nil {
			t.Errorf("%s: %v: %s", m.Text(), err, diff)
		}
		if _, err := changes.ParseLowWaterMark(m.Text()); (err == nil) != m.Legacy {
			t.Errorf("%s as a floor: %v", m.Text(), err)
		}
	}
}

func TestParseStoredRecords(t *testing.T) {
	for text, want := range map[string]Manifest{
		``: {Legacy: true},
		`{"clears":3,"changes":{"1":2},"config":"{}"}`: examples[2],
		`{"version":1,"clears":"see epoch","cluster":"c","revision":2,"epoch":{"number":3,"config":"{}"},"floor":{"1":2},
			"roster":{"a":{"address":"10.0.0.1:1","disk":true}}}`: {
			Cluster: "c", Revision: 2, Epoch: Epoch{Number: 3, Config: "{}"}, LowWaterMark: changes.VersionVector{1: 2}, Roster: members(a),
		},
	} {
		got, err := Parse([]byte(text))
		if diff := difference(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v: %s", text, err, diff)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for _, text := range []string{`{`, `[]`, `{"version":-1}`, `{"clears":"see epoch"}`, `{"version":1,"floor":{"x":1}}`} {
		if m, err := Parse([]byte(text)); err == nil {
			t.Errorf("%s: got %+v", text, m)
		}
	}
	var later *format.LaterError
	if _, err := Parse([]byte(`{"version": 3,"roster":[]}`)); !errors.As(err, &later) {
		t.Errorf("a later version: %v", err)
	}
}

// Whatever Parse accepts is stored without loss, in a form that does not change again.
func FuzzParse(f *testing.F) {
	for _, m := range examples {
		f.Add(m.Text())
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(m.Text())
		if diff := difference(m, again); diff != "" || err != nil || !bytes.Equal(m.Text(), again.Text()) {
			t.Errorf("%s: %v: %s", m.Text(), err, diff)
		}
		if _, err := changes.ParseLowWaterMark(m.Text()); (err == nil) != m.Legacy {
			t.Errorf("%s as a floor: %v", m.Text(), err)
		}
	})
}
