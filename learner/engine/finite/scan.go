package finite

import (
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Scan returns an *Error if a diff or a model contains NaN or an infinite number.
// The error's name is the last string before the number, usually its key. In the
// types of engines that have infinite scores, only NaN is an error. Scan does not
// check the layout.
func Scan(typ string, object []byte) error {
	infinite := typ == "anomaly" || typ == "burst"
	var name []byte
	for r := mpack.NewReader(object); r.Len() > 0; {
		var err error
		switch r.Kind() {
		case mpack.Array:
			_, err = r.ArrayHeader()
		case mpack.Map:
			_, err = r.MapHeader()
		case mpack.Raw:
			name, err = r.Raw()
		case mpack.Float:
			var x float64
			if x, err = r.Float64(); x-x != 0 && !(infinite && x == x) {
				return &Error{strconv.Quote(string(name[:min(len(name), 100)])), x}
			}
		default:
			err = r.Skip()
		}
		if err != nil {
			return nil
		}
	}
	return nil
}
