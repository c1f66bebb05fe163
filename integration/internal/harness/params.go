package harness

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Request returns a request for a method of a standalone server, with an argument unless
// that is nil.
func Request(method string, arg []byte) []byte {
	head := mpack.AppendRaw([]byte("\x94\x00\x01"), method)
	if arg == nil {
		return append(head, 0x91, 0xa0)
	}
	return append(append(head, 0x92, 0xa0), arg...)
}

// ListOf returns a MessagePack array of encoded elements.
func ListOf(elements ...[]byte) []byte {
	return append(mpack.AppendArrayHeader(nil, len(elements)), bytes.Join(elements, nil)...)
}

// Example returns an example to learn.
func Example(label string, datum []byte) []byte {
	return ListOf(mpack.AppendRaw(nil, label), datum)
}

// StrDatum returns an encoded datum with one string.
func StrDatum(key, value string) []byte {
	return ListOf(ListOf(ListOf(mpack.AppendRaw(nil, key), mpack.AppendRaw(nil, value))), ListOf(), ListOf())
}

// NumDatum returns a datum in which numbers with these names are 1.
func NumDatum(names ...string) []byte {
	var nums [][]byte
	for _, name := range names {
		nums = append(nums, ListOf(mpack.AppendRaw(nil, name), mpack.AppendFloat64(nil, 1)))
	}
	return ListOf(ListOf(), ListOf(nums...), ListOf())
}

// TwoExamples is the body of a classifier's train over HTTP.
const TwoExamples = `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`

// Labeled returns the params of train for one document.
func Labeled(label string, text []byte) []byte {
	b := mpack.AppendArrayHeader(make([]byte, 0, len(text)+64), 2)
	b = mpack.AppendRaw(b, "")
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendRaw(b, label)
	return message(b, text)
}

// Unlabeled returns the params of classify for one document.
func Unlabeled(text []byte) []byte {
	b := mpack.AppendArrayHeader(make([]byte, 0, len(text)+64), 2)
	b = mpack.AppendRaw(b, "")
	b = mpack.AppendArrayHeader(b, 1)
	return message(b, text)
}

func message(b, text []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendRaw(b, "message")
	b = mpack.AppendRaw(b, text)
	b = mpack.AppendArrayHeader(b, 0)
	return mpack.AppendArrayHeader(b, 0)
}

// BestLabel returns the label with the highest score, the first in case of a tie.
func BestLabel(t testing.TB, result []byte) string {
	t.Helper()
	r := mpack.NewReader(result)
	if err := r.Tuple(1); err != nil {
		t.Fatal(err)
	}
	n, err := r.ArrayHeader()
	if err != nil {
		t.Fatal(err)
	}
	var label string
	var top float64
	for i := range n {
		if err := r.Tuple(2); err != nil {
			t.Fatal(err)
		}
		name, nameErr := r.String()
		score, scoreErr := r.Float64()
		if err := errors.Join(nameErr, scoreErr); err != nil {
			t.Fatal(err)
		}
		if i == 0 || score > top {
			label, top = name, score
		}
	}
	return label
}

// WithClusterName inserts the name of a cluster into params without one.
func WithClusterName(t testing.TB, name string, params []byte) []byte {
	t.Helper()
	rest, found := bytes.CutPrefix(params, []byte{0x92, 0xa0})
	if !found {
		t.Fatalf("% x is not for a cluster without a name", params)
	}
	return append(mpack.AppendRaw([]byte{0x92}, name), rest...)
}

// WordsOf returns n different words, which other values of block do not have.
func WordsOf(block, n int) []string {
	words := make([]string, n)
	for i := range words {
		words[i] = fmt.Sprintf("w%dx%d", block, i)
	}
	return words
}

// TextDatum returns a datum with one text.
func TextDatum(text string) goldentest.List {
	return goldentest.List{goldentest.List{goldentest.List{"text", text}}, goldentest.List{}, goldentest.List{}}
}
