package changes

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestJudge(t *testing.T) {
	model := ModelVersion{Name: 7, Epoch: 1, Mixes: 3}
	result := func(change func(r *Result)) Result {
		r := Result{Base: model, Diffs: []uint64{10, 20}, ModelVersion: ModelVersion{Name: 8, Epoch: 1, Mixes: 4}}
		change(&r)
		return r
	}
	for _, test := range []struct {
		name   string
		result Result
		sent   []uint64
		want   Decision
	}{
		{"the last diff is in it", result(func(*Result) {}), []uint64{5, 10}, AddOwn},
		{"nothing was sent", result(func(*Result) {}), nil, Add},
		{"the diff came too late", result(func(*Result) {}), []uint64{5}, Add},
		{"an earlier diff is in it, for another master", result(func(*Result) {}), []uint64{10, 5}, Refuse},
		{"it was received before", result(func(r *Result) { r.Name = 7 }), nil, Ignore},
		{"the model was cleared since", result(func(r *Result) { r.Epoch = 0 }), []uint64{10}, Ignore},
		{"the others were cleared", result(func(r *Result) { r.Base.Epoch, r.Epoch = 2, 2 }), []uint64{10}, Refuse},
		{"a MIX was missed", result(func(r *Result) { r.Base.Name = 6 }), []uint64{10}, Refuse},
		{"no server has a description", result(func(r *Result) { r.Base = ModelVersion{Unknown: true} }), []uint64{10}, AddOwn},
	} {
		if got := model.Decide(test.result, test.sent); got != test.want {
			t.Errorf("%s: verdict %d, want %d", test.name, got, test.want)
		}
	}
	foreign := ModelVersion{Unknown: true}
	if got := foreign.Decide(result(func(*Result) {}), []uint64{10}); got != AddOwn {
		t.Errorf("after a MIX of the original: verdict %d", got)
	}
}

func TestNewer(t *testing.T) {
	ascending := []ModelVersion{
		{Unknown: true, Epoch: 9},
		{},
		{Name: 9, Mixes: 1},
		{Name: 1, Mixes: 2},
		{Name: 2, Mixes: 2},
		{Changes: VersionVector{1: 5, 2: 5}},
		{Changes: VersionVector{1: 11}},
		{Epoch: 1},
	}
	for i, m := range ascending {
		for j, o := range ascending {
			if got := m.Newer(o); got != (i > j) {
				t.Errorf("%+v is newer than %+v: %t", m, o, got)
			}
		}
	}
}

func TestMix(t *testing.T) {
	base := ModelVersion{Name: 3, Epoch: 1, Mixes: 5, Changes: VersionVector{1: 10, 2: 20}}
	diffs := []Diff{
		{ID: 100, Of: ModelVersion{Unknown: true, Changes: VersionVector{4: 1}}},
		{ID: 101, Of: base, Own: VersionVector{1: 12}, Kept: VersionVector{1: 10, 2: 15}},
		{ID: 102, Of: base, Own: VersionVector{2: 20, 3: 7}, Kept: VersionVector{1: 8, 2: 20, 3: 1}},
	}
	got := Mix(base, diffs, 4)
	want := Result{
		Base: ModelVersion{Name: 3, Epoch: 1, Mixes: 5}, Diffs: []uint64{100, 101, 102},
		ModelVersion: ModelVersion{Name: 4, Epoch: 1, Mixes: 6, Changes: VersionVector{1: 12, 2: 20, 3: 7, 4: 1}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("result (-want +got):\n%s", diff)
	}
	mark := Kept(diffs[1:])
	if diff := cmp.Diff(LowWaterMark{Epoch: 1, Changes: VersionVector{1: 8, 2: 15}}, mark); diff != "" {
		t.Errorf("floor (-want +got):\n%s", diff)
	}
	if !got.Covers(mark) || (ModelVersion{Epoch: 1, Changes: VersionVector{1: 8, 2: 14}}).Covers(mark) || (ModelVersion{Changes: got.Changes}).Covers(mark) {
		t.Error("the wrong models can be used")
	}
	if read, err := ParseLowWaterMark(mark.Text()); err != nil || !cmp.Equal(read, mark) {
		t.Errorf("the floor is read as %+v, %v", read, err)
	}
}

func FuzzRead(f *testing.F) {
	model := ModelVersion{Name: 3, Epoch: 1, Mixes: 5, Changes: VersionVector{1: 10, 1 << 60: 20}}
	f.Add(Diff{1 << 63, model, VersionVector{1: 11}, VersionVector{}}.Append(nil))
	f.Add(Result{model, []uint64{1, 2}, model}.Append(nil))
	f.Add([]byte("\xdf\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		same := func(what string, read func(d *mpack.Decoder) (again []byte)) {
			r := mpack.NewReader(b)
			d := mpack.Decode(&r)
			first := read(d)
			if d.Err() != nil {
				return
			}
			r = mpack.NewReader(first)
			d = mpack.Decode(&r)
			if second := read(d); d.Err() != nil || string(first) != string(second) {
				t.Errorf("%s %q is read as %q, %v", what, first, second, d.Err())
			}
		}
		same("diff", func(d *mpack.Decoder) []byte {
			var x Diff
			x.Read(d)
			return x.Append(nil)
		})
		same("result", func(d *mpack.Decoder) []byte {
			var x Result
			x.Read(d)
			return x.Append(nil)
		})
	})
}
