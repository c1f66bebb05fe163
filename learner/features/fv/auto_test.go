package fv_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func row(text string, numbers ...float64) *datum.Datum {
	d := &datum.Datum{}
	if text != "" {
		d.AddString("t", text)
	}
	for i, x := range numbers {
		d.AddNum(string(rune('a'+i)), x)
	}
	d.AddBinary("ignored", []byte{1})
	return d
}

func features(t *testing.T, c *fv.Converter, d *datum.Datum) map[string]float64 {
	t.Helper()
	var v fv.Vector
	if err := c.ConvertSorted(d, &v); err != nil {
		t.Fatal(err)
	}
	all := map[string]float64{}
	for i := range v.Len() {
		all[string(v.Key(i))] = math.Round(v.Value(i)*1000) / 1000
	}
	return all
}

func sameFeatures(t *testing.T, what string, got, want map[string]float64) {
	t.Helper()
	same := len(got) == len(want)
	for k, x := range want {
		same = same && got[k] == x
	}
	if !same {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestAuto(t *testing.T) {
	words := fv.Auto()
	learn(t, words, row("the cat"), row("the\ndog"), row("the\r\n cat"))
	// ln 4/3.5 for "the", ln 4/1.5 times 1 + ln 2 for "dog", and then length 1.
	sameFeatures(t, "words", features(t, words, row("dog the dog")), map[string]float64{"t$the": 0.08, "t$dog": 0.997})

	numbers := fv.Auto()
	learn(t, numbers, row("", 10, 1), row("", 20, 1), row("", 10, 1), row("", 20, 1))
	sameFeatures(t, "numbers", features(t, numbers, row("", 25, 1)),
		map[string]float64{"a@num": 2, "a@num&a@num": 0.6, "constant": 1})
	sameFeatures(t, "a large number", features(t, numbers, row("", 1e300)),
		map[string]float64{"a@num": 5, "a@num&a@num": 1, "constant": 1})

	// Most data do not have the number b. It is not centered.
	sparse := fv.Auto()
	learn(t, sparse, row("", 1, 3), row("", 2), row("", 1, 4), row("", 2))
	sameFeatures(t, "a number that is mostly absent", features(t, sparse, row("", 1.5, 5)),
		map[string]float64{"b@num": 1.414, "constant": 1})
}

// Numbers that are not finite are refused, and nothing is counted.
func TestAutoNotFinite(t *testing.T) {
	c := fv.Auto()
	before := string(c.State().Pack(nil))
	for _, x := range []float64{math.NaN(), math.Inf(1), math.Inf(-1)} {
		if err := c.ConvertUpdate(row("word", 1, x), new(fv.Vector)); err == nil {
			t.Errorf("%v is accepted", x)
		}
	}
	if string(c.State().Pack(nil)) != before {
		t.Error("a refused datum was counted")
	}
}

// Binary rules add features to those of auto. A value that they cannot read makes
// the call fail before anything is counted.
func TestAutoWithBinaryRules(t *testing.T) {
	c := mustNew(t, withBinaries)
	d := row("the cat", 1)
	learn(t, c, d)
	sameFeatures(t, "text, number and image", features(t, c, with(pixel(t), "a", 1)),
		map[string]float64{"constant": 1, "image@rgb#RGB/0-0-0": 0.183, "image@rgb#RGB/0-0-1": 0.365, "image@rgb#RGB/0-0-2": 0.913})
	before := string(c.State().Pack(nil))
	d.AddBinary("image", []byte("not an image"))
	if err := c.ConvertUpdate(d, new(fv.Vector)); err == nil {
		t.Error("a broken image is accepted")
	}
	if string(c.State().Pack(nil)) != before {
		t.Error("a refused datum was counted")
	}
}

const withBinaries = `{"auto": true,
	"binary_types": {"rgb": {"method": "dynamic", "path": "libimage_feature.so", "function": "create"}},
	"binary_rules": [{"key": "image", "type": "rgb"}]}`

// pixel returns an image with one pixel.
func pixel(t *testing.T) *datum.Datum {
	t.Helper()
	img := image.NewNRGBA(image.Rect(0, 0, 1, 1))
	img.Set(0, 0, color.NRGBA{R: 255, G: 102, B: 51, A: 255})
	var b bytes.Buffer
	if err := png.Encode(&b, img); err != nil {
		t.Fatal(err)
	}
	var d datum.Datum
	d.AddBinary("image", b.Bytes())
	return &d
}

// The keys of products are kept from one datum to the next. They must follow the factors, also if
// only the boundaries between the keys of these change.
func TestProductsOfChangingFactors(t *testing.T) {
	keys := []string{"a", "b", "a@numb", "b@numa", "long name", strings.Repeat("k", 20000)}
	pair := func(x float64) *datum.Datum {
		d := &datum.Datum{}
		for _, key := range keys {
			d.AddNum(key, x)
		}
		return d
	}
	c, r := fv.Auto(), rand.New(rand.NewPCG(1, 2))
	learn(t, c, pair(-1), pair(1)) // so that standardizing changes no number
	n := 2
	for i := range 300 {
		if r.IntN(3) == 0 {
			r.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
			n = 1 + r.IntN(3)
		}
		d, want := &datum.Datum{}, map[string]float64{"constant": 1}
		for j, key := range keys[:n] {
			x := float64(2 + r.IntN(2))
			d.AddNum(key, x)
			want[key+"@num"], want[key+"@num&"+key+"@num"] = x, min(x*x-1, 5)/5
			for _, other := range d.Nums[:j] {
				want[string(other.Key)+"@num&"+key+"@num"] = min(x*other.Value, 5) / 5
			}
		}
		sameFeatures(t, fmt.Sprint("datum ", i), features(t, c, d), want)
	}
}
