package mirroring

import (
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Method begins or changes a mirror. Its arguments are the cluster's name and a message.
const Method = "mirror_predictions"

// message is what an owner sends to its holder.
type message struct {
	typ    string // the type of the cluster
	owner  string // the owner's id in the roster
	mirror string // the name of the mirror

	begins bool   // whether the mirror is new; only then do the next two fields matter
	epoch  uint64 // the epoch of the owner's model
	keep   string // the mirror that the owner's record still names, or ""

	changes waiting.Changes
}

func (m message) encode() []byte {
	b := mpack.AppendArrayHeader(nil, 9)
	b = mpack.AppendRaw(b, m.typ)
	b = mpack.AppendRaw(b, m.owner)
	b = mpack.AppendRaw(b, m.mirror)
	b = mpack.AppendBool(b, m.begins)
	b = mpack.AppendUint(b, m.epoch)
	b = mpack.AppendRaw(b, m.keep)
	b = mpack.AppendInt(b, m.changes.Time)
	b = mpack.AppendRaw(b, m.changes.Added)
	return mpack.AppendRaw(b, m.changes.Ended)
}

func (m *message) decode(d *mpack.Decoder) {
	d.Tuple(&m.typ, &m.owner, &m.mirror, &m.begins, &m.epoch, &m.keep, &m.changes.Time, &m.changes.Added, &m.changes.Ended)
}
