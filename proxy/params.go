package proxy

import (
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// parseRoutingKey returns the cluster's name and the routing key from params, the arguments of a call of m. The key is
// the first argument if m is routed by a key or by a prediction's id. For a call from the consumer of a message topic,
// it is the result of positions.Affinity. Otherwise, it is nil.
//
// Both results alias params. An error means that the client's arguments are invalid.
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

// appendParamsWithStamp appends params, which must be valid, to out, with stamp after the cluster's name. A stamp is
// the version of the manifest that has routed a call, by which servers detect outdated routing. Any earlier stamp is
// removed, and a zero stamp is not added.
func appendParamsWithStamp(out, params []byte, stamp manifest.Stamp) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	n, name := d.Array(), manifest.Unstamped(d.Raw())
	if stamp != (manifest.Stamp{}) {
		var memory [64]byte
		name = stamp.Append(append(memory[:0], name...))
	}
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, n), name), r.Rest()...)
}

// withClusterName returns a copy of params, which must be valid, with name as the cluster's name.
func withClusterName(params []byte, name string) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	n := d.Array()
	d.Skip()
	out := make([]byte, 0, len(params)+len(name)+8)
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, n), name), r.Rest()...)
}
