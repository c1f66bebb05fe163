package exact

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func node(method, id string) *Index {
	return New(edition.First, method, engine.Env{ID: id, Cluster: true})
}

// vector returns a vector of "name=value …".
func vector(text string) *fv.Vector {
	v := &fv.Vector{}
	for _, f := range strings.Fields(text) {
		var x float64
		name, value, _ := strings.Cut(f, "=")
		fmt.Sscan(value, &x)
		v.AppendString(name, x)
	}
	return v
}

func (x *Index) put(t interface{ Fatal(...any) }, id, text string) {
	if err := x.Set([]byte(id), &signature.Query{Vector: vector(text)}); err != nil {
		t.Fatal(err)
	}
}

// near returns the rows nearest to a vector, with scores.
func (x *Index) near(text string, limit int) string {
	return x.show(x.Nearest(&signature.Query{Vector: vector(text)}, limit, nil))
}

func (x *Index) show(list []topk.Match) string {
	s := ""
	for _, m := range list {
		s += fmt.Sprintf("%s %.2f, ", x.ID(m.Row), math.Abs(m.Score))
	}
	return s
}

func TestNearest(t *testing.T) {
	for _, c := range []struct{ method, query, want string }{
		{"euclid", "a=3 b=4", "x 0.00, y 3.61, zero 5.00, z 5.83, "},
		{"euclid", "unknown=1", "zero 1.00, x 5.10, y 6.08, z 6.78, "},
		{"euclid", "a=3 b=4 unknown=1e9", "x 1000000000.00, y 1000000000.00, zero 1000000000.00, z 1000000000.00, "},
		{"euclid", "", "zero 0.00, x 5.00, y 6.00, z 6.71, "},
		{"cosine", "a=30 b=40", "x 1.00, y 0.80, z 0.54, zero 0.00, "},
		{"cosine", "a=3 unknown=4", "z 0.54, x 0.36, y 0.00, zero 0.00, "},
	} {
		x := node(c.method, "")
		x.put(t, "x", "a=3 b=4")
		x.put(t, "y", "b=6")
		x.put(t, "z", "c=1 a=6 c=2")
		x.put(t, "zero", "")
		if got := x.near(c.query, 9); got != c.want {
			t.Errorf("%s, %q: %s, want %s", c.method, c.query, got, c.want)
		}
	}
}

func load(t interface{ Fatal(...any) }, to *Index, model []byte) {
	r := mpack.NewReader(model)
	commit, err := to.Unpack(&r, engine.FromFile)
	if err != nil {
		t.Fatal(err)
	}
	commit()
}

func mix(t interface{ Fatal(...any) }, nodes []*Index, diffs [][]byte) {
	fold := nodes[0].NewFold()
	for _, diff := range diffs {
		r := mpack.NewReader(diff)
		if err := fold.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	for _, x := range nodes {
		r := mpack.NewReader(fold.Append(nil))
		if ok, err := x.Put(&r); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

// content returns all rows.
func (x *Index) content() string {
	var list []string
	for row, id := range x.All {
		v := x.table.Vectors(0).Vector(row)
		list = append(list, fmt.Sprintf("%s: %.6g %v", id, v.Unit, v.Square))
	}
	slices.Sort(list)
	return strings.Join(list, "\n")
}

// After two MIXes without changes, all servers have the same rows. If no two servers have
// changed the same row, they are those of a single server.
func TestMix(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		method := rapid.SampledFrom([]string{"euclid", "cosine"}).Draw(t, "method")
		nodes := []*Index{node(method, "a"), node(method, "b"), node(method, "c")}
		single, shared := node(method, "single"), rapid.Bool().Draw(t, "several nodes change a row")
		change := func() {
			id := rapid.IntRange(0, 8).Draw(t, "id")
			x := nodes[id%len(nodes)]
			if shared {
				x = rapid.SampledFrom(nodes).Draw(t, "node")
			}
			name := fmt.Sprint("row", id)
			if _, ok := x.Find([]byte(name)); ok && rapid.Bool().Draw(t, "remove") {
				x.Remove([]byte(name))
				single.Remove([]byte(name))
				return
			}
			text := ""
			for _, f := range rapid.Permutation([]string{"f", "g", "h", "i"}).Draw(t, "features") {
				text += fmt.Sprintf("%s=%d ", f, rapid.IntRange(0, 3).Draw(t, "value"))
			}
			x.put(t, name, text)
			single.put(t, name, text)
		}
		diffs := func() (list [][]byte) {
			for _, x := range nodes {
				list = append(list, x.Diff(nil))
			}
			return list
		}
		for range rapid.IntRange(0, 6).Draw(t, "rounds") {
			for range rapid.IntRange(0, 5).Draw(t, "changes") {
				change()
			}
			if rapid.Bool().Draw(t, "restart") {
				fresh := node(method, "a")
				load(t, fresh, nodes[0].Pack(nil))
				nodes[0] = fresh
			}
			sent := diffs()
			for range rapid.IntRange(0, 2).Draw(t, "changes during the MIX") {
				change()
			}
			mix(t, nodes, sent)
		}
		for range 2 {
			mix(t, nodes, diffs())
		}
		for _, x := range nodes {
			if got, want := x.content(), nodes[0].content(); got != want {
				t.Fatalf("%s\n\nbut another node has\n\n%s", got, want)
			}
			if got, want := x.content(), single.content(); !shared && got != want {
				t.Fatalf("%s\n\nwant\n\n%s", got, want)
			}
			if n := len(x.table.Diff(nil)); n > 2 {
				t.Fatalf("%d bytes are sent again", n)
			}
		}
	})
}

// Whatever a server or a file contains, it is refused or can be used.
func FuzzPut(f *testing.F) {
	for i, method := range []string{"euclid", "cosine"} {
		x := node(method, "a")
		x.put(f, "p", "f=1 g=2 h=3")
		x.put(f, "q", "g=2 h=1")
		x.put(f, "r", "")
		x.Remove([]byte("q"))
		f.Add(i, x.Diff(nil))
		model := x.Pack(nil)
		f.Add(i+2, model)
		// A cell whose center is too far away to compute distances from it.
		model = bytes.Clone(model)
		center := bytes.Index(model, []byte{0xda, 8, 0}) + 3 // after the header of 2,048 bytes
		binary.LittleEndian.PutUint32(model[center:], math.Float32bits(1e30))
		f.Add(i+2, model)
	}
	f.Fuzz(func(t *testing.T, i int, b []byte) {
		method := []string{"euclid", "cosine"}[uint(i)%2]
		x := node(method, "b")
		x.put(t, "q", "i=3 g=1")
		r := mpack.NewReader(b)
		if uint(i)%4 < 2 {
			x.Diff(nil)
			if ok, err := x.Put(&r); !ok || err != nil {
				return
			}
		} else if commit, err := x.Unpack(&r, engine.FromPeer); err != nil {
			return
		} else {
			commit()
		}
		x.near("f=1 g=2", 9)
		x.put(t, "s", "g=1 h=1")
		x.Remove([]byte("p"))
		if len(x.Nearest(&signature.Query{Vector: vector("f=1 g=2")}, math.MaxInt, nil)) != x.Len() {
			t.Error("some rows are not found")
		}
		load(t, node(method, "c"), x.Pack(nil))
		other := node(method, "d")
		mix(t, []*Index{other}, [][]byte{x.Diff(nil)})
	})
}

// Three servers that have each received a third of the rows find as many of the nearest
// ones as a server that has received all of them.
func TestShare(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	const n, limit = 6000, 10
	r := rand.New(rand.NewPCG(1, 2))
	draw := func() string {
		center, text := float64(r.IntN(20)), ""
		for i := range 20 {
			text += fmt.Sprintf("f%d=%.3f ", i, math.Sin(center*float64(i+1))+r.NormFloat64()/3)
		}
		return text
	}
	single, nodes := node("euclid", "single"), []*Index{node("euclid", "a"), node("euclid", "b"), node("euclid", "c")}
	for i := range n {
		text := draw()
		single.put(t, fmt.Sprint(i), text)
		nodes[i%3].put(t, fmt.Sprint(i), text)
	}
	var diffs [][]byte
	for _, x := range nodes {
		diffs = append(diffs, x.Diff(nil))
	}
	mix(t, nodes, diffs)
	var queries []*fv.Vector
	for range 40 {
		queries = append(queries, vector(draw()))
	}
	recall := func(x *Index) float64 {
		found := 0
		for _, q := range queries {
			all := x.Nearest(&signature.Query{Vector: q}, n, nil)
			for _, m := range x.Nearest(&signature.Query{Vector: q}, limit, nil) {
				if m.Score <= all[limit-1].Score {
					found++
				}
			}
		}
		return float64(found) / float64(limit*len(queries))
	}
	want := recall(single)
	for i, x := range nodes {
		if got := recall(x); x.Len() != n || got < want-0.01 {
			t.Errorf("node %d finds %.3f of the neighbors among %d rows, a single one %.3f", i, got, x.Len(), want)
		}
	}
}
