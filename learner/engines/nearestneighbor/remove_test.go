package nearestneighbor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestDeletedRowsAreGoneEverywhere(t *testing.T) {
	const rows = 400 // enough for an index
	place := func(b []byte, i int) []byte {
		var d datum.Datum
		d.AddNum("x", float64(i))
		return d.Append(b)
	}
	for _, config := range []string{`{"edition":3,"method":"euclid"}`, `{"method":"euclid","converter":` + numbers + `}`} {
		c := goldentest.NewCluster(t, New, "nearest_neighbor", config, 3)
		set := func(i int) { ask(t, c.Caller(i%3), "set_row", place(mpack.AppendRaw([]byte{0x92}, fmt.Sprint(i)), i)) }
		remove := func(i int, want bool) {
			got := ask(t, c.Caller(i%3), "clear_row", mpack.AppendRaw([]byte{0x91}, fmt.Sprint(i)))
			if !slices.Equal(got, mpack.AppendBool(nil, want)) {
				t.Errorf("%s: clear_row(%d) returns %x, want %v", config, i, got, want)
			}
		}

		for i := range rows {
			set(i)
		}
		remove(0, true) // before other servers have it
		c.Mix()
		for i := 0; i < rows; i += 2 {
			remove(i, i > 0)
		}
		set(2)
		c.Mix()

		for server, call := range []goldentest.Caller{c.Caller(0), c.Caller(1), c.Caller(2), goldentest.InProcess(c.Replay(t, 0))} {
			r := mpack.NewReader(ask(t, call, "neighbor_row_from_datum", append(place([]byte{0x92}, -1), 5)))
			got := mpack.List(mpack.Decode(&r), func(d *mpack.Decoder) (id string) {
				d.Tuple(&id, nil)
				return id
			})
			if want := []string{"1", "2", "3", "5", "7"}; !slices.Equal(got, want) {
				t.Errorf("%s: server %d finds %v, want %v", config, server, got, want)
			}
		}
	}
}

func TestSignaturesCannotBeDeleted(t *testing.T) {
	e := goldentest.Build(t, New, `{"method":"lsh","parameter":{"hash_num":8},"converter":`+numbers+`}`, goldentest.Env(false))
	_, err := goldentest.InProcess(e)("clear_row", mpack.AppendRaw([]byte{0x91}, "a"))
	if !strings.Contains(fmt.Sprint(err), "can delete a row") {
		t.Errorf("got the error %v", err)
	}
}
