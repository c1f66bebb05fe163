package trial

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func listOf(n int) []byte {
	list := mpack.AppendArrayHeader(nil, n)
	for i := range n {
		list = mpack.AppendNil(mpack.AppendUint(mpack.AppendArrayHeader(list, 2), uint64(i)))
	}
	return list
}

func paramsOf(list []byte) []byte {
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "name"), list...)
}

func TestRequestAndReport(t *testing.T) {
	want := Request{Seed: 7, Limit: 3, ID: []byte("id")}
	got, rest, found := Cut(want.AddTo(paramsOf(listOf(2))), 1)
	if !found || !reflect.DeepEqual(got, want) || !bytes.Equal(rest, paramsOf(listOf(2))) {
		t.Errorf("%+v, %x, %v", got, rest, found)
	}
	// A client's own argument is no request, whatever it contains.
	if _, _, found := Cut(want.AddTo(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), "name")), 1); found {
		t.Error("the only argument was cut off")
	}
	report := Report{Model: 1 << 63, Measure: LogLoss, Scores: []Score{{Loss: 1, Weight: 2, Label: []byte("a"), Right: true}}, Datum: listOf(0)}
	usual := mpack.AppendBool(nil, true)
	if got, rest := Split(append(report.Begin(nil), usual...)); !reflect.DeepEqual(got, report) || !bytes.Equal(rest, usual) {
		t.Errorf("%+v, %x", got, rest)
	}
	if got, rest := Split(usual); got.Scores != nil || !bytes.Equal(rest, usual) {
		t.Errorf("the result of an earlier release is %+v, %x", got, rest)
	}
}

func TestSample(t *testing.T) {
	for _, n := range []int{1, 5, MaxExamples, 5 * MaxExamples / 2} {
		all := Request{Seed: 1, Limit: MaxExamples}.Sample(mpack.NewReader(listOf(n)))
		heads := map[string]bool{}
		for _, x := range all {
			heads[string(x.Head)] = true
		}
		first := Request{Seed: 1, Limit: 1}.Sample(mpack.NewReader(listOf(n)))
		if len(heads) != min(n, MaxExamples) || !reflect.DeepEqual(first, all[:1]) {
			t.Errorf("of %d examples, the sample has %d, and begins with %v or %v", n, len(heads), first, all[0])
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Request{Limit: 2}.AddTo(paramsOf(listOf(3))))
	f.Add(listOf(3))
	f.Add(Report{Scores: make([]Score, 2)}.Begin(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		Split(b)
		Request{Limit: 9}.Sample(mpack.NewReader(b))
		if _, rest, found := Cut(slices.Clone(b), 1); !found && !bytes.Equal(rest, b) {
			t.Errorf("%x has become %x", b, rest)
		}
	})
}
