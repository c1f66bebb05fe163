package fv_test

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const standardConfig = `{
	"string_rules": [{"key": "*", "type": "space", "sample_weight": "log_tf", "global_weight": "idf"}],
	"num_rules": [{"key": "*", "type": "standard"}],
	"unit_length": true}`

// standardizing are the converters with means and deviations.
var standardizing = map[string]func(t testing.TB) *fv.Converter{
	"auto":                   func(testing.TB) *fv.Converter { return fv.Auto() },
	"auto with binary rules": func(t testing.TB) *fv.Converter { return mustNew(t, withBinaries) },
	"text and numbers":       func(t testing.TB) *fv.Converter { return mustNew(t, standardConfig) },
	"numbers": func(t testing.TB) *fv.Converter {
		return mustNew(t, `{"num_rules": [{"key": "*", "type": "standard"}]}`)
	},
}

func TestStandard(t *testing.T) {
	c := mustNew(t, `{
		"num_filter_types": {"double": {"method": "linear_normalization", "min": "0", "max": "0.5", "truncate": "no"}},
		"num_filter_rules": [{"key": "a", "type": "double", "suffix": "+"}],
		"num_rules": [{"key": "*", "type": "standard"}, {"key": "b", "type": "num"}],
		"combination_rules": [{"key_left": "a@*", "key_right": "b@num", "type": "mul"}]}`)
	learn(t, c, numbers("a", 10, "b", 1), numbers("a", 20, "b", 1), numbers("a", 10, "b", 1), numbers("a", 20, "b", 1))
	sameFeatures(t, "usual", features(t, c, numbers("a", 25, "b", 3)),
		map[string]float64{"a@standard": 2, "a+@standard": 2, "b@num": 3, "a@standard&b@num/mul": 6, "constant": 1})
	sameFeatures(t, "0", features(t, c, numbers("a", 0)), map[string]float64{"a@standard": -3, "a+@standard": -3, "constant": 1})

	// Data without the number count, too.
	learn(t, c, texts("any", "text"))
	sameFeatures(t, "unusual", features(t, c, numbers("a", 15)), map[string]float64{"a@standard": 0.949, "a+@standard": 0.949, "constant": 1})
}

// A type with this name that a configuration defines has priority.
func TestStandardOfAPlugin(t *testing.T) {
	c := mustNew(t, `{
		"num_types": {"standard": {"method": "dynamic", "path": "libnormalize_num_feature.so", "function": "create", "min": "0", "max": "10"}},
		"num_rules": [{"key": "*", "type": "standard"}]}`)
	sameFeatures(t, "plugin", features(t, c, numbers("a", 5)), map[string]float64{"a@standard": 0.5})
	if c.State() != fv.State(c.Weights()) {
		t.Error("the converter has the state of standardized numbers")
	}
}

func TestStandardHashed(t *testing.T) {
	c := mustNew(t, `{"num_rules": [{"key": "*", "type": "standard"}], "hash_max_size": 1}`)
	learn(t, c, numbers("a", 1), numbers("a", 3))
	sameFeatures(t, "hashed", features(t, c, numbers("a", 4)), map[string]float64{"0": 3}) // the number and the constant
}

// Text has length 1, whatever its weights. Numbers remain.
func TestUnitLength(t *testing.T) {
	for _, weight := range []string{"bin", "idf"} {
		c := mustNew(t, `{
			"string_rules": [{"key": "*", "type": "space", "sample_weight": "tf", "global_weight": "`+weight+`"}],
			"num_rules": [{"key": "*", "type": "num"}],
			"unit_length": true}`)
		learn(t, c, texts("t", "x"))
		suffix := "@space#tf/" + weight
		sameFeatures(t, weight, features(t, c, with(texts("t", "a b b a a b b"), "n", 5)),
			map[string]float64{"t$a" + suffix: 0.6, "t$b" + suffix: 0.8, "n@num": 5})
		sameFeatures(t, "no text", features(t, c, numbers("n", 5)), map[string]float64{"n@num": 5})
	}
}

// The layout of models is documented in docs/internals/formats.md.
func TestStandardLayout(t *testing.T) {
	c := mustNew(t, `{"num_rules": [{"key": "*", "type": "standard"}]}`)
	learn(t, c, numbers("a", 2))
	const counts = "\x95\x01\x91\x80\x91\x80\x91\x80\x80" // one datum
	const none = "\x95\x00\x91\x80\x91\x80\x91\x80\x80"
	numbers := "\x81\xa1a\x96\x01" // once
	for _, x := range []float64{2, 2, 0, 0, 0} {
		numbers += string(mpack.AppendFloat64(nil, x))
	}
	if got, want := string(c.State().Pack(nil)), "\x93\x93\x91\x00"+counts+none+"\x80"+numbers; got != want {
		t.Errorf("model\n%x, want\n%x", got, want)
	}
	if got, want := string(c.State().Diff(nil)), "\x92\x92"+counts+"\x91\x00"+numbers; got != want {
		t.Errorf("diff\n%x, want\n%x", got, want)
	}
}

// Two servers have after a MIX what one would have, and so does one that loads
// their model.
func TestStandardizingState(t *testing.T) {
	for name, converter := range standardizing {
		t.Run(name, func(t *testing.T) {
			one, a, b := converter(t), converter(t), converter(t)
			first := []*datum.Datum{row("the cat", 1), row("the dog", 2), row("a dog", 4)}
			second := []*datum.Datum{row("one cat", 3), row("a bird", 7), row("the", 5)}
			learn(t, one, first...)
			learn(t, one, second...)
			learn(t, a, first...)
			learn(t, b, second...)
			fold := a.State().NewFold()
			for _, c := range []*fv.Converter{a, b} {
				r := mpack.NewReader(c.State().Diff(nil))
				if err := fold.Add(&r); err != nil {
					t.Fatal(err)
				}
			}
			result := fold.Append(nil)
			for _, c := range []*fv.Converter{a, b} {
				r := mpack.NewReader(result)
				if ok, err := c.State().Put(&r); !ok || err != nil {
					t.Fatal(ok, err)
				}
			}
			loaded := converter(t)
			r := mpack.NewReader(b.State().Pack(nil))
			commit, err := loaded.State().Unpack(&r, true)
			if err != nil {
				t.Fatal(err)
			}
			commit()
			d := row("the cat and the bird", 6)
			want := features(t, one, d)
			if len(want) == 0 {
				t.Fatal("there are no features")
			}
			for name, c := range map[string]*fv.Converter{"first": a, "second": b, "loaded": loaded} {
				sameFeatures(t, name, features(t, c, d), want)
			}
			a.State().Clear()
			sameFeatures(t, "cleared", features(t, a, row("", 1)), features(t, converter(t), row("", 1)))
		})
	}
}

func FuzzStandardizingState(f *testing.F) {
	for _, converter := range standardizing {
		c := converter(f)
		learn(f, c, row("the cat", 1), row("the dog", 2))
		f.Add(c.State().Pack(nil))
		f.Add(c.State().Diff(nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, converter := range standardizing {
			c := converter(t)
			r := mpack.NewReader(b)
			c.State().Put(&r) //nolint:errcheck // it must not panic
			r = mpack.NewReader(b)
			if commit, err := c.State().Unpack(&r, false); err == nil {
				commit()
			}
			learn(t, c, row("the cat", 1))
			for k, x := range features(t, c, row("the cat", 2)) {
				if math.IsNaN(x) || math.IsInf(x, 0) {
					t.Errorf("%s is %v", k, x)
				}
			}
		}
	})
}

// Standardized numbers become what they were. Products, constants and words are
// left out.
func TestRevertStandardized(t *testing.T) {
	for name, converter := range standardizing {
		c := converter(t)
		learn(t, c, row("", 10, 3), row("", 20, 4), row("", 30, 8))
		var v fv.Vector
		if err := c.ConvertSorted(row("", 25, 3.5), &v); err != nil {
			t.Fatal(err)
		}
		var d datum.Datum
		c.Revert(&v, &d)
		if got := show(&d); got != "a:25 b:3.5" {
			t.Errorf("%s: %s", name, got)
		}
		if err := c.ConvertSorted(row("word@num a@num x@str#bin/bin"), &v); err != nil {
			t.Fatal(err)
		}
		c.Revert(&v, &d)
		if got := show(&d); got != "" {
			t.Errorf("text with %s: %s", name, got)
		}
	}
}

func TestStandardAllocations(t *testing.T) {
	for name, converter := range standardizing {
		c, d := converter(t), sixtyFourNumbers()
		var v fv.Vector
		convert := func() {
			if err := c.ConvertUpdateSorted(&d, &v); err != nil {
				t.Fatal(err)
			}
		}
		for range 10 {
			convert()
		}
		if n := testing.AllocsPerRun(100, convert); n > 1 && !race.Enabled {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}
