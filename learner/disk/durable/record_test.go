package durable

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestRecord(t *testing.T) {
	for _, c := range []engine.Change{
		{Method: "train", N: 1, Args: []byte{0x90}, Outside: []byte{7, 8}, Time: 1_700_000_000_123_456_789},
		{Method: "train", N: 2, Args: []byte{0x90, 0x90}, Outside: []byte{}, Call: 1 << 63, Time: -1},
		{Args: []byte{}, Outside: []byte{}, Call: 1 << 63, Time: 5},
	} {
		record := append(append(appendRecordHeader(nil, &c), c.Args...), c.Outside...)
		got, err := ReadRecord(record)
		if err != nil || !cmp.Equal(got, c) {
			t.Errorf("got %+v, %v; want %+v", got, err, c)
		}
	}
}

// The values that a client's call has recorded are never taken for the calls that a MIX has carried.
func TestCarried(t *testing.T) {
	var model changes.ModelVersion
	outside := model.Append(model.Append(mpack.AppendBool(mpack.AppendArrayHeader(nil, 3), true)))
	outside = replica.AppendCalls(outside, []engine.Change{{Method: "set_label", N: 1, Args: []byte("\xa1a")}})

	for method, want := range map[string]int{putDiff: 1, "train": 0} {
		if got := Carried(engine.Change{Method: method, Outside: outside}); len(got) != want {
			t.Errorf("%s carries %+v, want %d calls", method, got, want)
		}
	}
}

func TestInvalidRecords(t *testing.T) {
	for name, record := range map[string][]byte{
		"empty":                           {},
		"too few bytes":                   appendRecordHeader(nil, &engine.Change{Method: "train", Args: []byte{0x90}}),
		"too many arguments":              appendRecordHeader(nil, &engine.Change{Method: "train", N: 1}),
		"the present version as an array": {0x91, recordVersion},
	} {
		if _, err := ReadRecord(record); !errors.Is(err, errRecord) {
			t.Errorf("%s: got %v", name, err)
		}
	}

	if _, err := ReadRecord([]byte{0x91, recordVersion + 1}); !errors.As(err, new(*format.LaterError)) {
		t.Errorf("a later version: got %v", err)
	}
}

func FuzzReadRecord(f *testing.F) {
	f.Add(append(appendRecordHeader(nil, &engine.Change{Method: "train", N: 1, Args: []byte{0x90}, Time: 5}), 0x90, 7))
	f.Add(appendRecordHeader(nil, &engine.Change{Call: 1 << 63}))
	f.Fuzz(func(t *testing.T, record []byte) {
		c, err := ReadRecord(record)
		if err != nil {
			return
		}
		again, err := ReadRecord(append(append(appendRecordHeader(nil, &c), c.Args...), c.Outside...))
		if err != nil || !cmp.Equal(again, c) {
			t.Errorf("%+v is read as %+v, %v", c, again, err)
		}
	})
}

// The form of the number of arguments shows whether a record's writer has recorded failures.
func TestAuditedRecords(t *testing.T) {
	present := appendRecordHeader(nil, &engine.Change{Method: "clear"})
	many := engine.Change{Method: "train", N: 200, Args: make([]byte, 200)}
	for name, test := range map[string]struct {
		record []byte
		n      int
		want   bool
	}{
		"the present release": {present, 0, true},
		"release e1f43a6":     {bytes.Replace(present, []byte{uint8Code}, nil, 1), 0, false},
		"many arguments":      {append(appendRecordHeader(nil, &many), many.Args...), many.N, true},
	} {
		if c, audited, err := readRecord(test.record); err != nil || c.N != test.n || audited != test.want {
			t.Errorf("%s: %d arguments; the record is audited: %t, with the error %v", name, c.N, audited, err)
		}
	}
}
