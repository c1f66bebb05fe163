package bitindex

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends both parts: [common {id: [bits, raw]}, diff {id: [bits, raw]}],
// where removed rows have 0 bits.
func (x *Index) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	return x.AppendDiff(x.AppendCommon(b))
}

// Unpack reads what Pack wrote, without changing the index, and returns a
// function that replaces the content. It ignores the diff of a peer. Missing
// elements at the end are empty.
func (x *Index) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	c, d := x.NewContent(), mpack.Decode(r)
	readDiff := c.ReadDiff
	if from == engine.FromPeer {
		readDiff = (*mpack.Decoder).Skip
	}
	d.Fields(c.ReadCommon, readDiff)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("unpacking signatures: %w", err)
	}
	return func() { x.Replace(c) }, nil
}
