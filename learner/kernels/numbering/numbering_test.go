package numbering

import (
	"bytes"
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestNumbering(t *testing.T) {
	n := New()
	for want, name := range []string{"b", "a", "", "c"} {
		if got := n.Intern([]byte(name)); int(got) != want || n.Name(got) != name {
			t.Errorf("%q is %d, want %d", name, got, want)
		}
	}
	if got := n.Intern([]byte("a")); got != 1 || n.Len() != 4 {
		t.Errorf("a is %d of %d", got, n.Len())
	}
	if _, ok := n.Find([]byte("d")); ok {
		t.Error("d has a number")
	}
	packed := n.Pack(nil)
	r := mpack.NewReader(packed)
	d := mpack.Decode(&r)
	again, numbers := Read(d)
	if d.Err() != nil || !bytes.Equal(again.Pack(nil), packed) || len(numbers) != 4 {
		t.Errorf("read %v, %v", numbers, d.Err())
	}
}

// Numbers come without gaps, in the order of the old ones.
func TestRenumbered(t *testing.T) {
	b := []byte{0x93, 0x82, 0xa1, 'x', 0xcd, 0xff, 0xff, 0xa1, 'y', 0x07, 0x80, 0x00}
	r := mpack.NewReader(b)
	d := mpack.Decode(&r)
	n, numbers := Read(d)
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	r = mpack.NewReader([]byte{0xcd, 0xff, 0xff, 0x00})
	if x := numbers.Read(d); n.Name(x) != "x" || x != 1 || d.Err() != nil {
		t.Errorf("x is %d, %v", x, d.Err())
	}
	numbers.Read(d)
	if !errors.Is(d.Err(), errUnknown) {
		t.Errorf("0 is known: %v", d.Err())
	}
	r = mpack.NewReader([]byte{0x91, 0x82, 0xa1, 'x', 0x01, 0xa1, 'y', 0x01})
	d = mpack.Decode(&r)
	Read(d)
	if d.Err() == nil {
		t.Error("two names have one number")
	}
}

func FuzzRead(f *testing.F) {
	n := New()
	n.Intern([]byte("a"))
	f.Add(n.Pack(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := mpack.NewReader(b)
		d := mpack.Decode(&r)
		n, numbers := Read(d)
		if d.Err() != nil {
			return
		}
		for _, number := range numbers {
			if name := n.Name(number); n.Intern([]byte(name)) != number {
				t.Errorf("%q has two numbers", name)
			}
		}
	})
}
