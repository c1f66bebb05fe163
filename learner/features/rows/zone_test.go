package rows

import (
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestTimesAreConvertedToTheirZone(t *testing.T) {
	const instant, offset = 1719835200, -4 * 3600
	r := reader(t, `"at": {"kind": "time", "zone": "America/New_York", "guessed": true}`)
	for _, key := range []string{"at", "at[0]"} {
		for _, value := range []any{"2024-07-01T12:00:00Z", "2024-07-01T21:00:00+09:00", "2024-07-01 08:00", instant, instant * 1e3} {
			var row Row
			from := mpack.NewReader(encode(key, value))
			if err := r.Read(nil, &from, &row); err != nil {
				t.Fatal(err)
			}
			if len(row.Numbers) != 1 || row.Numbers[0].X != instant || row.Numbers[0].Offset != offset {
				t.Errorf("%s: %v is read as %+v", key, value, row.Numbers)
			}
		}
	}
}
