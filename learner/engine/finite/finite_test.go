package finite_test

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		x    float64
		want string
	}{
		{0, ""}, {-1e50, ""}, {5e-324, ""},
		{math.NaN(), "x is not a finite number: NaN"},
		{math.Inf(-1), "x is not a finite number: -Inf"},
		{-1e300, "x is too large: -1e+300 is beyond ±1e+50"},
	} {
		got := ""
		if err := finite.Check("x", c.x); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%v: %q, want %q", c.x, got, c.want)
		}
	}
}

func TestScan(t *testing.T) {
	number := func(x float64) []byte {
		b := mpack.AppendRaw(mpack.AppendMapHeader(mpack.AppendArrayHeader(nil, 2), 1), "key")
		b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 1), x)
		return mpack.AppendUint(b, 300)
	}
	for _, c := range []struct {
		typ  string
		x    float64
		want string
	}{
		{"classifier", 1e300, ""},
		{"classifier", math.NaN(), `"key" is not a finite number: NaN`},
		{"classifier", math.Inf(1), `"key" is not a finite number: +Inf`},
		{"anomaly", math.Inf(1), ""},
		{"anomaly", math.NaN(), `"key" is not a finite number: NaN`},
	} {
		got := ""
		if err := finite.Scan(c.typ, number(c.x)); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s %v: %q, want %q", c.typ, c.x, got, c.want)
		}
	}
	if err := finite.Scan("classifier", []byte{0xc1, 0xcb, 0x7f, 0xff}); err != nil {
		t.Error(err)
	}
}
