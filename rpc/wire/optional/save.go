package optional

import (
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// When a caller saves all servers of a cluster, it passes the same save number to each; see saverecord.Call.

// saveMarker precedes the number, so that no other surplus argument is taken for one.
const saveMarker = "jubatus:save"

// MethodShare is called on one server before such a save, without arguments. It returns after a MIX, so that each file has
// the whole model. It does nothing if options set the intervals of MIX, or if MIX does not carry their data.
const MethodShare = "mix_before_save"

// ShareLimit is how long a save waits for MethodShare. The files are valid without a MIX, but each may then have updates
// that the others lack.
const ShareLimit = 2 * time.Second

// SaveParams returns the params of save for a cluster, an id and a number.
func SaveParams(cluster, id string, number uint64) []byte {
	params := mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 4), cluster), id)
	return mpack.AppendUint(mpack.AppendRaw(params, saveMarker), number)
}

// SaveNumber returns the number in the arguments of save that follow the id, or 0.
func SaveNumber(rest mpack.Reader) uint64 {
	d := mpack.Decode(&rest)
	marker, number := d.String(), d.Uint64()
	if d.Err() != nil || marker != saveMarker {
		return 0
	}
	return number
}
