package stat

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/updateid"
)

const fourValues = `{"edition": 2, "window_size": 4}`

// tagged makes a call for the key "k" as a proxy whose clock shows some time does. A value of 0 stands for a removal.
func (n node) tagged(id, time uint64, value float64) {
	n.t.Helper()
	method, params := "remove_key", mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "k")
	if value != 0 {
		method, params = "push", mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), "k"), value)
	}
	if _, err := n.call(method, updateid.Tag{ID: id, Time: time, Owners: 2}.Append(params)); err != nil {
		n.t.Fatal(err)
	}
}

func (n node) copy() keyCopy { return n.Engine.(*perKey).copyOf("k") }

func valuesOf(c keyCopy) []float64 {
	values := slices.Clone(c.unstamped)
	for _, v := range c.stamped {
		values = append(values, v.value)
	}
	return values
}

func TestOwnersMergeTheirCopies(t *testing.T) {
	const removal = 0
	type update struct {
		servers  string // that get it
		id, time uint64 // an id of 0 stands for an update without a tag
		value    float64
	}
	for name, test := range map[string]struct {
		updates []update
		want    []float64
	}{
		"equal values of different calls": {[]update{{"ab", 1, 10, 7}, {"a", 2, 20, 7}, {"b", 3, 30, 7}}, []float64{7, 7, 7}},
		"a repeated call":                 {[]update{{"ab", 1, 10, 1}, {"ab", 2, 20, 2}, {"a", 1, 10, 1}}, []float64{1, 2}},
		"a repeated removal":              {[]update{{"ab", 1, 10, removal}, {"ab", 2, 20, 2}, {"a", 1, 10, removal}}, []float64{2}},
		"a full window":                   {[]update{{"ab", 1, 10, 1}, {"a", 2, 20, 2}, {"b", 3, 30, 3}, {"a", 4, 40, 4}, {"b", 5, 50, 5}}, []float64{2, 3, 4, 5}},
		"a missed removal":                {[]update{{"ab", 1, 10, 1}, {"a", 2, 20, removal}, {"b", 3, 30, 3}}, []float64{3}},
		"a clock that was ahead":          {[]update{{"a", 1, 1e6, 1}, {"ab", 2, 20, 2}, {"ab", 3, 10, 3}}, []float64{1, 2, 3}},
		"a removal from the future":       {[]update{{"ab", 1, 10, 1}, {"a", 2, 1e6, removal}, {"ab", 3, 30, 3}}, []float64{3}},
		"a value from the future":         {[]update{{"ab", 1, 1e6, 1}, {"a", 2, 20, removal}}, nil},
		"values of the only owner":        {[]update{{"a", 0, 0, 1}, {"a", 0, 0, 2}, {"a", 0, 0, 3}, {"ab", 1, 10, 4}, {"b", 2, 20, 5}}, []float64{2, 3, 4, 5}},
		"such values on both":             {[]update{{"ab", 0, 0, 1}, {"ab", 0, 0, 2}, {"b", 1, 10, 3}}, []float64{1, 2, 3}},
		"such values are removed":         {[]update{{"a", 0, 0, 1}, {"b", 1, 10, removal}}, nil},
		"a late value without a tag":      {[]update{{"ab", 1, 10, 1}, {"a", 0, 0, 2}, {"b", 2, 20, 3}}, []float64{1, 2, 3}},
	} {
		servers := map[rune]node{'a': newNode(t, fourValues), 'b': newNode(t, fourValues)}
		for _, u := range test.updates {
			for _, server := range u.servers {
				if u.id == 0 {
					servers[server].push("k", u.value)
				} else {
					servers[server].tagged(u.id, u.time, u.value)
				}
			}
		}

		a, b := servers['a'].copy(), servers['b'].copy()
		merged := a.merge(b, 4)
		if got := valuesOf(merged); !slices.Equal(got, test.want) {
			t.Errorf("%s: the window is %v, want %v", name, got, test.want)
		}
		if !b.merge(a, 4).equal(merged) || !merged.merge(a, 4).merge(b, 4).equal(merged) {
			t.Errorf("%s: the result depends on the order or the number of merges", name)
		}
	}
}

func TestCopiesSurviveAModelFile(t *testing.T) {
	saved := newNode(t, fourValues)
	saved.push("other", 1, 2)
	saved.tagged(1, 10, 0)
	for i := range uint64(6) {
		saved.tagged(2+i, 20+i, float64(1+i))
	}
	packed := saved.Pack(nil)

	loaded := newNode(t, fourValues)
	commit, err := loaded.Unpack(new(mpack.NewReader(packed)), engine.FromFile)
	if err != nil {
		t.Fatal(err)
	}
	commit()
	if !loaded.copy().equal(saved.copy()) || !bytes.Equal(loaded.Pack(nil), packed) {
		t.Errorf("the copy %v is loaded as %v", saved.copy(), loaded.copy())
	}
	loaded.want(3.0, "sum", "other")

	for length := range packed {
		if _, err := loaded.Unpack(new(mpack.NewReader(packed[:length])), engine.FromFile); err == nil {
			t.Errorf("the first %d of %d bytes are accepted", length, len(packed))
		}
	}
}

func TestInvalidCopiesAreRefused(t *testing.T) {
	s := newNode(t, fourValues).Engine.(*perKey)
	for want, c := range map[string]keyCopy{
		"window_size is 4": {unstamped: []float64{1, 2, 3, 4}, stamped: []stampedValue{{stamp{1, 1}, 5}}},
		"not in the order": {stamped: []stampedValue{{stamp{2, 1}, 1}, {stamp{1, 2}, 2}}},
		"1e+300":           {stamped: []stampedValue{{stamp{1, 1}, 1e300}}},
	} {
		d := mpack.Decode(new(mpack.NewReader(c.append(nil))))
		if s.readCopy(d); d.Err() == nil || !strings.Contains(d.Err().Error(), want) {
			t.Errorf("the error is %v, want %q", d.Err(), want)
		}
	}
}

// The files of two owners have the same values even if these have no stamps. Those of sole owners have different ones.
func TestCombinedFilesHaveEachValueOnce(t *testing.T) {
	for copied, want := range map[bool]int64{true: 2, false: 4} {
		env := goldentest.Env(false)
		env.Combine = true
		e := goldentest.Build(t, New, fourValues, env)
		for i := range 2 {
			server := newNode(t, fourValues)
			server.push("k", 1, 2)
			server.Engine.(*perKey).hasCopies = copied && i == 1
			commit, err := e.Unpack(new(mpack.NewReader(server.Pack(nil))), engine.FromFile)
			if err != nil {
				t.Fatal(err)
			}
			commit()
		}
		node{e, t, goldentest.InProcess(e)}.want(want, "count", "k")
		if format := e.Pack(nil)[1]; format != plainFormat {
			t.Errorf("the combined model has the format %d, want that without copies", format)
		}
	}
}

func TestOldestRemovalsAreForgotten(t *testing.T) {
	const keys = 2 * maxRemovalBytes >> 16
	key := func(i uint64) string { return fmt.Sprint(i, strings.Repeat("k", 1<<16)) }
	var r removals
	for i := range uint64(keys) {
		r.set(key(i), stamp{1 + i, 1})
		if r.bytes > maxRemovalBytes {
			t.Fatalf("%d removals have %d bytes", len(r.byKey), r.bytes)
		}
	}
	if first, last := r.byKey[key(0)], r.byKey[key(keys-1)]; first.time != 0 || last.time != keys || len(r.byKey) < keys/5 {
		t.Errorf("%d removals remain; the first is %v, and the last %v", len(r.byKey), first, last)
	}
}

// A server that has stood in for an owner must keep its copy until both owners have all of it.
func TestOnlySurplusCopiesAreDropped(t *testing.T) {
	first, second := engine.Peer{ID: "first"}, engine.Peer{ID: "second"}
	part := keyCopy{key: "k", stamped: []stampedValue{{stamp{1, 1}, 1}}}
	whole := keyCopy{key: "k", stamped: []stampedValue{{stamp{1, 1}, 1}, {stamp{2, 2}, 2}}}
	x := collection{perKey: newNode(t, fourValues).Engine.(*perKey), releasing: true}

	for name, test := range map[string]struct {
		own     keyCopy
		fetched map[engine.Peer]keyCopy
		kept    bool
	}{
		"both have it":    {whole, map[engine.Peer]keyCopy{first: whole, second: whole}, false},
		"both have more":  {part, map[engine.Peer]keyCopy{first: whole, second: whole}, false},
		"one has less":    {whole, map[engine.Peer]keyCopy{first: whole, second: part}, true},
		"one has nothing": {part, map[engine.Peer]keyCopy{first: whole}, true},
	} {
		if got := x.resolve(test.own, []engine.Peer{first, second}, test.fetched); got.hasValues() != test.kept {
			t.Errorf("%s: the copy becomes %v", name, got)
		}
	}
}
