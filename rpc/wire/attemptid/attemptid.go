// Package attemptid lets the caller of predict discard a prediction whose answer it has not used.
//
// Proxies and clients hedge and retry predict like any query. But a server keeps each prediction, and with a default label
// it would learn an unused one as a negative example. So each attempt carries an ID, and its caller sends the IDs of the
// unused ones to the method Discard. That works without an answer to the attempt, and even before the attempt arrives.
package attemptid

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Predict is the method whose calls carry IDs.
const Predict = "predict"

// Discard has the name of a model and a list of IDs as its arguments. A proxy answers at once, and passes the IDs on to
// all servers in the background.
var Discard = service.Method{
	Name: "discard_predictions", Args: []service.Field{{Name: "attempts"}},
	Role: service.Read, Query: true, Routing: service.Broadcast, Lock: service.Analysis,
}

// Methods returns Discard if a service has the method predict.
func Methods(s *service.Service) []service.Method {
	if _, predicts := s.Method(Predict); !predicts {
		return nil
	}
	return []service.Method{Discard}
}

// ID identifies an attempt. Its last byte is 0 if a client has chosen it, and numbers the attempts of a proxy for that
// call. Discarding a client's ID also discards the proxy's attempts. No attempt has the ID 0.
type ID uint64

// MaxNumber is the highest number of a proxy's attempt.
const MaxNumber = 0xff

// New returns an ID that cannot be guessed.
func New() ID { return ID(max(rand.Uint64()>>8, 1) << 8) }

// Numbered returns the ID of a proxy's attempt for the same call.
func (id ID) Numbered(number uint8) ID { return id&^MaxNumber | ID(number) }

// An ID is the last surplus argument of predict: a text of prefix and 16 hexadecimal digits.
const (
	prefix = "\xb8attempt:" // the first byte is the MessagePack string header
	digits = 16
)

// The header of an array with up to 15 elements is one byte.
const shortArray, maxShort = 0x90, 15

// AddTo returns the params of predict with the ID, and reuses their memory. ok is false if they have no room for it.
func (id ID) AddTo(params []byte) (_ []byte, ok bool) {
	if len(params) == 0 || params[0] < shortArray || params[0] >= shortArray+maxShort {
		return params, false
	}
	params[0]++
	params = append(params, prefix...)
	params = append(params, make([]byte, digits)...)
	id.Replace(params)
	return params, true
}

// Replace overwrites the ID in params, which must already have one.
func (id ID) Replace(params []byte) {
	var encoded [digits / 2]byte
	binary.BigEndian.PutUint64(encoded[:], uint64(id))
	hex.Encode(params[len(params)-digits:], encoded[:])
}

// In returns the ID at the end of the encoded surplus arguments of a call, or 0.
func In(surplus []byte) ID {
	start := len(surplus) - digits
	if start < 0 || !bytes.HasSuffix(surplus[:start], []byte(prefix)) {
		return 0
	}

	var encoded [digits / 2]byte
	if _, err := hex.Decode(encoded[:], surplus[start:]); err != nil {
		return 0
	}
	return ID(binary.BigEndian.Uint64(encoded[:]))
}

// maxPerCall is the largest number of IDs in a call of Discard.
const maxPerCall = 1024

// Params returns the params for a call of Discard.
func Params(model string, ids []ID) []byte {
	params := mpack.AppendArrayHeader(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), model), len(ids))
	for _, id := range ids {
		params = mpack.AppendUint(params, uint64(id))
	}
	return params
}

// ReadParams returns the IDs in the params of Discard.
func ReadParams(params []byte) (ids []ID, err error) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.ArrayOf(2)
	d.Skip()
	n := d.Array()
	if n > maxPerCall {
		return nil, mpack.ErrLength
	}

	for range n {
		ids = append(ids, ID(d.Uint64()))
	}
	return ids, d.Err()
}
