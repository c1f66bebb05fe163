package jsonwire

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func TestLongIntegersKeepTheirDigits(t *testing.T) {
	for text, number := range map[string][]byte{
		"999999999999999":      mpack.AppendFloat64(nil, 999999999999999),
		"1000000000000000":     mpack.AppendUint(nil, 1e15),
		"921282716561251189":   mpack.AppendUint(nil, 921282716561251189),
		"18446744073709551615": mpack.AppendUint(nil, math.MaxUint64),
		"-9223372036854775808": mpack.AppendInt(nil, math.MinInt64),
		"18446744073709551616": mpack.AppendFloat64(nil, 1<<64),
		"1e18":                 mpack.AppendFloat64(nil, 1e18),
		"1000000000000000.0":   mpack.AppendFloat64(nil, 1e15),
	} {
		want := append(append([]byte("\x93\x90\x91\x92\xa2id"), number...), 0x90)
		for _, form := range []string{`{"id": N }`, `{"id": N , "none": null}`, `[[], [["id", N ]], []]`} {
			datum := strings.Replace(form, "N", text, 1)
			if got, err := AppendArg(nil, &service.Field{Name: "data", Type: datumType}, []byte(datum)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: got %x, %v; want %x", datum, got, err, want)
			}
		}
	}
}
