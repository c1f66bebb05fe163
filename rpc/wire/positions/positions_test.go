package positions

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"testing"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var example = Request{
	Epoch:  7,
	Ranges: []Range{{"a", 10, Position{1, 20, "2h"}}, {"b", 0, Position{Offset: 5}}},
	Steps:  []Step{{0, 12}, {1, 5}, {0, 20}},
}

func TestRequest(t *testing.T) {
	params := example.Append([]byte("before"))
	if got, rest, err := Cut(params); err != nil || string(rest) != "before" || !reflect.DeepEqual(*got, example) {
		t.Errorf("got %+v after %q, %v", got, rest, err)
	}
	affinity := bytes.Clone(Affinity(params))
	Uncheck(params)
	if got, _, _ := Cut(params); got.Epoch != 0 || len(affinity) == 0 || !bytes.Equal(affinity, Affinity(params)) {
		t.Errorf("got the epoch %d and the affinity %x", got.Epoch, affinity)
	}
	if got := example.ReachedBy(2); !maps.Equal(got, Map{"a": {1, 12, "2h"}, "b": {Offset: 5}}) {
		t.Errorf("two examples reach %v", got)
	}
	for stored, stale := range map[Position]bool{{1, 10, ""}: false, {1, 11, ""}: true, {0, 99, ""}: false, {2, 0, ""}: true} {
		if example.Stale(Map{"a": stored}) != stale {
			t.Errorf("with %v, stale is not %v", stored, stale)
		}
	}
}

// Model files have trailers, so these bytes must keep their meaning.
func TestTrailer(t *testing.T) {
	const stored = "\x90\x93\x01\x81\xa5t/i/0\x93\x02\x28\xa22h\xb1jubatus positions"
	want := Map{Source("t", "i", 0): {2, 40, "2h"}}
	if got, err := ReadTrailer([]byte(stored)); err != nil || !maps.Equal(got, want) || string(want.AppendTrailer([]byte("\x90"))) != stored {
		t.Errorf("got %v, %v", got, err)
	}
	if _, err := ReadTrailer([]byte("\x90\x93\x02" + stored[3:])); !errors.As(err, new(*format.LaterError)) {
		t.Errorf("a later version: %v", err)
	}
	if got, err := ReadTrailer(mpack.AppendRaw([]byte{0x91}, stored)); err != nil || len(got) > 0 {
		t.Errorf("a model that ends with a user's text has %v, %v", got, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(example.Append(nil))
	f.Add(example.Reached().AppendTrailer([]byte{0x90}))
	f.Add(State{Model: "m", Epoch: 1, Positions: example.Reached()}.Append(nil, "server"))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = ReadTrailer(b) // they must not panic
		_, _ = ReadState(b)
		r, _, err := Cut(b)
		if r == nil || err != nil {
			return
		}
		if again, _, err := Cut(r.Append(nil)); err != nil || !maps.Equal(again.ReachedBy(len(b)), r.ReachedBy(len(b))) {
			t.Errorf("%+v becomes %+v, %v", r, again, err)
		}
	})
}
