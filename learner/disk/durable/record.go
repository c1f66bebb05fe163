package durable

import (
	"cmp"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A record of the journal encodes one engine.Change: its time, the method's name, the number that identifies the call,
// the number of arguments, their size and the arguments themselves. The values that did not come from the client
// follow, such as new ids. A record without a method marks the end of a call that was recorded in parts, reports that a
// call has failed, or contains the hash ring (see package replay).
//
// The old release e1f43a6 (a commit hash) did not record failures. Its records are recognized by the encoding of the
// number of arguments: it used MessagePack's shortest form, whereas later releases write a uint8. The old release can
// read both forms.
//
// This is version 1 of the format. A record of a later version begins with an array whose first element is the version.

const (
	recordVersion = 1
	uint8Code     = 0xcc // the first byte of a uint8 in MessagePack
)

// appendRecordHeader appends the beginning of the record for c to b. The caller appends c.Args and c.Outside.
func appendRecordHeader(b []byte, c *engine.Change) []byte {
	b = mpack.AppendInt(b, c.Time)
	b = mpack.AppendRaw(b, c.Method)
	b = mpack.AppendUint(b, c.Call)
	// Encode the argument count as a uint8 even if a shorter form exists. Readers take that as the sign of a release
	// that also journals failed calls. Larger counts have no shorter form anyway.
	if c.N <= math.MaxInt8 {
		b = append(b, uint8Code)
	}
	b = mpack.AppendUint(b, uint64(c.N))
	return mpack.AppendUint(b, uint64(len(c.Args)))
}

var errRecord = errors.New("a record is not valid")

// ReadRecord decodes content, a record of the journal. The result aliases content.
func ReadRecord(content []byte) (c engine.Change, err error) {
	c, _, err = readRecord(content)
	return c, err
}

// readRecord decodes content, a record of the journal. audited is set if the record was written by a release that also
// journals failed calls.
func readRecord(content []byte) (c engine.Change, audited bool, err error) {
	r := mpack.NewReader(content)
	d := mpack.Decode(&r)
	c.Time, c.Method, c.Call = d.Int64(), d.String(), d.Uint64()
	audited = r.Len() > 0 && r.Rest()[0] == uint8Code
	n, size := d.Uint64(), d.Uint64()
	if d.Err() != nil || n > uint64(r.Len()) || size > uint64(r.Len()) {
		return c, false, invalidRecordError(content)
	}
	c.N, c.Args, c.Outside = int(n), r.Rest()[:size], r.Rest()[size:]
	return c, audited, nil
}

func invalidRecordError(content []byte) error {
	r := mpack.NewReader(content)
	d := mpack.Decode(&r)
	_, version := d.Array(), d.Uint64()
	if d.Err() != nil {
		return errRecord
	}
	return cmp.Or(format.Check("the record", version, recordVersion), errRecord)
}

// MIX changes the model, just as clients' calls do. The journal records these changes as calls of get_diff and
// put_diff, so that replaying it after a checkpoint reproduces the present model.
//
// A model that was adopted from another server is not in the journal. Until there is a checkpoint of it, a replay
// rebuilds the model from before the adoption. The results of later MIX rounds do not fit that model, so the replay
// skips them.

const (
	getDiff = "get_diff"
	putDiff = "put_diff"
)

// IsMix reports whether a record whose method is method belongs to a MIX.
func IsMix(method string) bool { return method == getDiff || method == putDiff }

// mixRecord is what journalRecorder.Committed journals besides the mixed diff.
type mixRecord struct {
	// includesOwnDiff is set if the mixed diff contains the diff that this server has sent last.
	includesOwnDiff bool

	// before and after are the model's versions before and after the MIX.
	before, after changes.ModelVersion

	// calls are the broadcast updates, which every server must apply, that were distributed with the result of the MIX.
	calls []engine.Change
}

func readMixRecord(c engine.Change) (x mixRecord, err error) {
	r := mpack.NewReader(c.Outside)
	d := mpack.Decode(&r)
	d.Tuple(&x.includesOwnDiff, x.before.Read, x.after.Read)
	if r.Len() > 0 {
		x.calls = replica.ReadCalls(d)
	}
	return x, d.Err()
}

// Carried returns the broadcast updates that were distributed with the result of a MIX, given c, the journal record of
// that MIX. It returns nil if c is another kind of record.
func Carried(c engine.Change) []engine.Change {
	if c.Method != putDiff {
		return nil
	}
	// The error can be ignored, because the replay reports an invalid record.
	x, _ := readMixRecord(c)
	return x.calls
}
