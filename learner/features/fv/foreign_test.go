package fv_test

import (
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Frequencies that other servers send cannot make weights infinite.
func TestForeignFrequencies(t *testing.T) {
	const key = "k$a@space#tf/idf"
	for _, frequency := range []float64{-1, -3, -1e300, 1e300, math.NaN(), math.Inf(1), math.Inf(-1)} {
		c := mustNew(t, `{"string_rules": [{"key": "*", "type": "space", "sample_weight": "tf", "global_weight": "idf"}]}`)
		empty := func(b []byte) []byte { return mpack.AppendMapHeader(mpack.AppendArrayHeader(b, 1), 0) }
		b := mpack.AppendUint(mpack.AppendArrayHeader(mpack.AppendArrayHeader(nil, 2), 5), 3)
		b = mpack.AppendMapHeader(mpack.AppendArrayHeader(b, 1), 1)
		b = mpack.AppendFloat64(mpack.AppendRaw(b, key), frequency)
		b = mpack.AppendMapHeader(empty(empty(b)), 0)
		b = mpack.AppendUint(mpack.AppendArrayHeader(b, 1), 0)
		r := mpack.NewReader(b)
		if ok, err := c.Weights().Put(&r); !ok || err != nil {
			t.Fatal(ok, err)
		}
		var v fv.Vector
		if err := c.ConvertUpdate(texts("k", "a"), &v); err != nil || v.Len() != 1 {
			t.Errorf("frequency %v: %d features, %v", frequency, v.Len(), err)
		} else if x := v.Value(0); x-x != 0 {
			t.Errorf("frequency %v: the weight is %v", frequency, x)
		}
	}
}
