package mix

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// weights is an engine with a table of weights, whose diffs have a compact format.
type weights struct {
	engine.Engine
	table *linear.Linear
}

func (w weights) Mixables() []engine.Mixable { return []engine.Mixable{w.table} }
func (w weights) Pack(b []byte) []byte       { return w.table.Pack(b) }

func (w weights) Unpack(r *mpack.Reader, from engine.Source) (func(), error) {
	return w.table.Unpack(r, from)
}

// add adds to the weights of n words, from a number on.
func (w weights) add(label string, from, n int, x float64) {
	var v fv.Vector
	for i := range n {
		v.Append(fmt.Append(nil, "word", from+i), float64(i+1))
	}
	var s linear.Scores
	w.table.Score(&v, &s)
	l, _ := w.table.Register([]byte(label))
	w.table.Move(&v, &s, l, linear.NoLabel, x)
}

// Servers that receive compact diffs and servers that do not have the same model after a MIX,
// whichever is the master.
func TestMixCompactDiffs(t *testing.T) {
	const words = 5000
	service := coordtest.NewFake()
	var nodes []*testNode
	var tables []weights
	for i := range 4 {
		w := weights{table: linear.NewLinear(linear.Options{Shared: true})}
		serving := direct
		if i%2 == 1 {
			serving = originalMethods
		}
		tables = append(tables, w)
		nodes = append(nodes, startServing(t, service, LinearMixer, w, partSize, serving))
	}
	for round, master := range nodes {
		for i, n := range nodes {
			n.Model.Lock()
			tables[i].add(fmt.Sprint("label", i%3), 1000*i, words, 0.1*float64(i+round+1))
			n.Model.Unlock()
		}
		master.mix(t)
		for _, n := range nodes {
			n.Model.RLock()
		}
		different := 0
		for i := range words + 3000 {
			key := fmt.Append(nil, "word", i)
			for label := range 3 {
				name := fmt.Append(nil, "label", label)
				want, _, _ := tables[0].table.Value(key, tables[0].table.Find(name))
				for _, w := range tables[1:] {
					if got, _, _ := w.table.Value(key, w.table.Find(name)); got != want {
						different++
					}
				}
			}
		}
		for _, n := range nodes {
			n.Model.RUnlock()
		}
		if different > 0 {
			t.Fatalf("round %d: %d weights are different", round, different)
		}
	}
}

func TestCompress(t *testing.T) {
	m := newDiffCompressor(nil)
	for _, size := range []int{0, 1, 1000, 3 << 20} {
		b := bytes.Repeat([]byte{0x91}, size)
		for i := range b {
			b[i] ^= byte(i * i >> 8)
		}
		c := m.compress(b)
		if got, err := decompress(c); err != nil || !bytes.Equal(got, b) {
			t.Errorf("%d bytes became %d, then %d, %v", size, len(c), len(got), err)
		}
	}
	// What is extremely repetitive stays as it is, because it would be refused.
	zeros := make([]byte, 10<<20)
	if c := m.compress(zeros); isCompressed(c) {
		t.Errorf("%d bytes became %d", len(zeros), len(c))
	}
	if b, err := decompress(m.zstd().EncodeAll(zeros, nil)); err == nil {
		t.Errorf("a small payload became %d bytes", len(b))
	}
	if _, err := decompress(zstdMagic); err == nil {
		t.Error("half a payload was expanded")
	}
}

// Of a dense model, only small results are compressed.
func TestDenseResults(t *testing.T) {
	e := newDiffCompressor(nil)
	e.diffsAreDense = true
	small, large := make([]byte, maxCompressedDenseBytes), make([]byte, maxCompressedDenseBytes+1)
	if isCompressed(e.encodeDiff(small)) || isCompressed(e.encodeResult(large)) {
		t.Error("a diff or a large result is compressed")
	}

	sent := e.encodeResult(small)
	if received, err := decompress(sent); !isCompressed(sent) || err != nil || !bytes.Equal(received, small) {
		t.Errorf("a small result has %d bytes, and %d after expanding: %v", len(sent), len(received), err)
	}
}
