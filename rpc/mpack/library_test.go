package mpack

import (
	"bytes"
	"cmp"
	"errors"
	"testing"

	"github.com/vmihailenco/msgpack/v5"
)

// The library accepts input that a Reader refuses, so it decodes no calls or files.
func TestStricterThanTheLibrary(t *testing.T) {
	for name, test := range map[string]struct {
		input []byte
		into  any
	}{
		"an integer out of range": {AppendUint(nil, 1<<32+7), new(int32)},
		"a negative count":        {AppendInt(nil, -1), new(uint32)},
		"nil for a text":          {AppendNil(nil), new(string)},
		"deep nesting":            {append(bytes.Repeat([]byte{0x91}, 10_000), 0), nil},
	} {
		r := NewReader(test.input)
		d := Decode(&r)
		d.field(test.into)
		if d.Err() == nil {
			t.Errorf("a Reader accepts %s", name)
		}
		if err := msgpack.Unmarshal(test.input, cmp.Or(test.into, any(new(any)))); err != nil {
			t.Errorf("the library now refuses %s, so the package comment is outdated: %v", name, err)
		}
	}
}

// The library allocates for a declared length before it notices that the elements are missing.
func TestDeclaredLength(t *testing.T) {
	const declared = 500_000
	input := AppendArrayHeader(nil, declared)
	r := NewReader(input)
	if _, err := r.ArrayHeader(); !errors.Is(err, ErrTruncated) {
		t.Errorf("a Reader returns %v", err)
	}
	var list []float64
	if err := msgpack.Unmarshal(input, &list); err == nil || cap(list) < declared {
		t.Errorf("the library has allocated %d elements, so the package comment is outdated: %v", cap(list), err)
	}
}

// BenchmarkLibrary does with msgpack/v5 what BenchmarkAppend, BenchmarkRead and BenchmarkSkip do.
// It reuses the encoder, the decoder and the slice.
func BenchmarkLibrary(b *testing.B) {
	var values []struct {
		Key   string
		Value float64
	}
	encoded := pairs()
	if err := msgpack.Unmarshal(encoded, &values); err != nil {
		b.Fatal(err)
	}
	var out bytes.Buffer
	var in bytes.Reader
	e := msgpack.NewEncoder(&out)
	e.UseArrayEncodedStructs(true)
	d := msgpack.NewDecoder(&in)
	run := func(name string, step func() error) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(encoded)))
			b.ReportAllocs()
			for b.Loop() {
				out.Reset()
				in.Reset(encoded)
				if err := step(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("Append", func() error { return e.Encode(&values) })
	run("Read", func() error { return d.Decode(&values) })
	run("Skip", d.Skip)
}
