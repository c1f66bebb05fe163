package proxy

import (
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// parseRoutingKey returns the parts of a call's params that routing needs: the name of
// the cluster and, for a hashed method or one with an id, the first argument. For a
// consumer's call, the key is its affinity. Both alias params. Errors are argument errors.
func parseRoutingKey(m *service.Method, params []byte) (name, key []byte, err error) {
	r := mpack.NewReader(params)
	n, err := r.ArrayHeader()
	if err != nil {
		return nil, nil, err
	}
	if n < 1+len(m.Args) {
		return nil, nil, rpc.ErrArgument
	}
	if name, err = r.Raw(); err != nil {
		return nil, nil, err
	}
	if m.Routing == service.Hashed || m.Routing == service.Issuer {
		if key, err = r.Raw(); err != nil {
			return nil, nil, err
		}
	}
	if m.Routing == service.Random && n > 1+len(m.Args) {
		key = positions.Affinity(params)
	}
	return name, key, nil
}

// appendStamped appends valid params with another stamp after the cluster's name, or without one if that
// is zero.
func appendStamped(out, params []byte, stamp manifest.Stamp) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	n, name := d.Array(), manifest.Unstamped(d.Raw())
	if stamp != (manifest.Stamp{}) {
		var memory [64]byte
		name = stamp.Append(append(memory[:0], name...))
	}
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, n), name), r.Rest()...)
}

// withClusterName returns a copy of valid params with the name of another cluster.
func withClusterName(params []byte, name string) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	n := d.Array()
	d.Skip()
	out := make([]byte, 0, len(params)+len(name)+8)
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, n), name), r.Rest()...)
}
