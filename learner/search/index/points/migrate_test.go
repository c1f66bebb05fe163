package points

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// packedByFirstDollar returns a column as format 9 has it.
func packedByFirstDollar(data []datum) []byte {
	c := New(false)
	for _, d := range data {
		for name := range d {
			c.features.add([]byte(name), fv.KindByFirstDollar)
		}
	}
	for row, d := range data {
		c.Set(row, d.vector())
	}
	const header = 2 // the length of the array, and correctedKinds
	return append(mpack.AppendArrayHeader(nil, 5), c.Pack(nil)[header:]...)
}

func unpacked(t *testing.T, b []byte) *Column {
	t.Helper()
	c, d := New(false), mpack.Decode(new(mpack.NewReader(b)))
	if c.Unpack(d); d.Err() != nil {
		t.Fatal(d.Err())
	}
	return c
}

func TestKindsAreCorrectedAtTheLoad(t *testing.T) {
	flat := func(r *rand.Rand, i int) datum {
		return datum{"price ($)@standard": float64(1000 * (i % 50)), "rooms@standard": float64(i % 3), "v$[0]@num": float64(1 + r.IntN(9)), "plan ($)$a": 1}
	}
	for _, rows := range []int{20, few + 50} {
		data := generate(flat, rows)
		migrated, want := unpacked(t, packedByFirstDollar(data)), fill(false, data)

		for _, c := range []*Column{migrated, unpacked(t, migrated.Pack(nil))} {
			for row, d := range data {
				got := datum{}
				for f, x := range c.Values(row) {
					got[c.Name(f)] = x
				}
				if !maps.Equal(got, d) {
					t.Fatalf("row %d is %v, want %v", row, got, d)
				}
			}

			// A query has the word with its mark.
			query := maps.Clone(data[7])
			delete(query, "plan ($)$a")
			query["plan ($)$a@Key8"] = 1
			got, expected := c.Nearest(query.vector(), 3, nil), want.Nearest(data[7].vector(), 3, nil)
			if got[0].Score != 0 || got[2] != expected[2] {
				t.Errorf("%d rows: the neighbors are %v, want %v", rows, got, expected)
			}
		}
	}
}

func TestWordIsTheSameWithoutItsMark(t *testing.T) {
	const marked, unmarked = "plan ($)$a@Key8", "plan ($)$a"
	data := []datum{{marked: 1}, {unmarked: 1}, {"plan ($)$b": 1}}

	// To an earlier release, these are two features.
	twice := New(false)
	twice.features.add([]byte(marked), fv.KindOf)
	twice.features.add([]byte(unmarked), fv.KindOf)
	for row, d := range data {
		twice.Set(row, d.vector())
	}

	for _, c := range []*Column{fill(false, data), unpacked(t, twice.Pack(nil))} {
		if got := c.Nearest(data[0].vector(), 2, nil); got[1].Score != 0 {
			t.Errorf("the neighbors are %v", got)
		}
	}
}

func TestSharedRowsHaveTheLayoutOfFormat9(t *testing.T) {
	row := datum{"price ($)@standard": 0, "t@str$a@Key5": 1, "t$b": 1}
	for i := range 40 {
		row[fmt.Sprintf("v$[%d]@num", i)], row[fmt.Sprintf("w[%d]@num", i)] = float64(1+i), float64(1+i%7)
	}
	message := fill(false, []datum{row}).Writer().Append(nil, 0)

	c, d := New(false), mpack.Decode(new(mpack.NewReader(message)))
	r := c.Reader()
	if r.Read(d); d.Err() != nil {
		t.Fatal(d.Err())
	}
	r.Set(0)
	for number, name := range c.features.names.Names() {
		if want, _ := fv.KindByFirstDollar([]byte(name)); r.kinds[number] != want {
			t.Errorf("%s is read as the kind %d, want %d", name, r.kinds[number], want)
		}
	}

	got, stored := datum{}, unpacked(t, c.Pack(nil))
	for f, x := range stored.Values(0) {
		got[stored.Name(f)] = x
	}
	if !maps.Equal(got, row) {
		t.Errorf("got %v, want %v", got, row)
	}
}
