// Package wire and the packages below it encode what servers, proxies and clients must agree on in
// calls, errors and configurations.
package wire

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// AppendStatus appends a status as the result of a call: a map with the status of
// the process with that identity.
func AppendStatus(out []byte, id string, status map[string]string) []byte {
	out = mpack.AppendMapHeader(out, 1)
	out = mpack.AppendRaw(out, id)
	out = mpack.AppendMapHeader(out, len(status))
	for _, key := range slices.Sorted(maps.Keys(status)) {
		out = mpack.AppendRaw(out, key)
		out = mpack.AppendRaw(out, status[key])
	}
	return out
}
