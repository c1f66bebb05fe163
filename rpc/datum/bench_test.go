package datum

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// BenchmarkDecode compares Decode, which reads short pairs as a whole, with
// reading each value by itself.
func BenchmarkDecode(b *testing.B) {
	var d Datum
	for i := range 64 {
		d.AddNum(fmt.Sprint("pixel", i), float64(i)+0.5)
	}
	encoded := d.Append(nil)
	b.Run("pairs", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			r := mpack.NewReader(encoded)
			if err := d.Decode(&r); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("values", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			r := mpack.NewReader(encoded)
			dec := mpack.Decode(&r)
			dec.ArrayOf(3)
			dec.Array()
			d.Nums = d.Nums[:0]
			for range dec.Array() {
				dec.ArrayOf(2)
				d.Nums = append(d.Nums, Num{dec.Raw(), dec.Float64()})
			}
			dec.Array()
			if dec.Err() != nil {
				b.Fatal(dec.Err())
			}
		}
	})
}
