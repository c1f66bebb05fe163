package stacked

import (
	"bytes"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Release 1.7.0 accepts a model only with 13 elements, and a diff only with 10.
func TestEarlierReleasesCannotReadNGrams(t *testing.T) {
	build := func(ngrams bool) *Model {
		declarations := rows.Declarations{"t": {Key: "t", Kind: cell.Text, NGrams: ngrams}}
		return New(Options{Declarations: rows.NewSource(declarations), Regression: true, Linear: true, Shared: true})
	}

	for ngrams, further := range map[bool]int{false: 0, true: 1} {
		m, relay := build(ngrams), build(false)
		packed, diff := m.Pack(nil), m.Diff(nil)

		// A server stages a loaded model in an engine with its own configuration, and any server may fold diffs.
		fold := relay.NewFold()
		if err := fold.Add(new(mpack.NewReader(diff))); err != nil {
			t.Fatal(err)
		}
		commit, err := relay.Unpack(new(mpack.NewReader(packed)), engine.FromFile)
		if err != nil {
			t.Fatal(err)
		}
		commit()

		for name, c := range map[string]struct {
			encoded []byte
			usual   int
		}{"model": {packed, 13}, "staged model": {relay.Pack(nil), 13}, "diff": {diff, 10}, "result": {fold.Append(nil), 10}} {
			if n, _ := new(mpack.NewReader(c.encoded)).ArrayHeader(); n != c.usual+further {
				t.Errorf("n-grams %v: the %s has %d elements, want %d", ngrams, name, n, c.usual+further)
			}
		}
	}

	other := bytes.Replace(build(true).Pack(nil), []byte(ngramsMark), []byte("others"), 1)
	if _, err := build(true).Unpack(new(mpack.NewReader(other)), engine.FromFile); err == nil {
		t.Error("a model with an unknown mark is accepted")
	}
}
