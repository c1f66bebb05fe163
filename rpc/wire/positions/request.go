package positions

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Request is the last argument of a call that learns records.
type Request struct {
	// Epoch is the epoch of the State for which the records were chosen. If it is 0, the server checks nothing.
	Epoch  uint64
	Ranges []Range
	Steps  []Step // one for each example of the call
}

// Range is the part of a source that a call covers.
type Range struct {
	Source string
	From   int64 // the offset at which the model is expected to be
	To     Position
}

// Step is the position that a call reaches once an example is learned.
type Step struct {
	Range  int   // an index of Ranges
	Offset int64 // the offset after the example's record
}

// Stale reports whether a model has passed the start of a range, so that it may have learned some of the records.
func (r Request) Stale(stored Map) bool {
	for _, x := range r.Ranges {
		if IsNote(x.Source) {
			continue
		}
		if p, known := stored[x.Source]; known && p.After(Position{Generation: x.To.Generation, Offset: x.From}) {
			return true
		}
	}
	return false
}

// Reached returns the positions after the whole call.
func (r Request) Reached() Map {
	m := Map{}
	for _, x := range r.Ranges {
		m[x.Source] = x.To
	}
	return m
}

// ReachedBy returns the positions after the first examples of a call that has failed.
func (r Request) ReachedBy(examples int) Map {
	m := Map{}
	for _, s := range r.Steps[:min(examples, len(r.Steps))] {
		x := r.Ranges[s.Range]
		x.To.Offset = s.Offset
		m[x.Source] = x.To
	}
	return m
}

// A request is a raw: the ranges and the steps in MessagePack, and then a tail at fixed distances from the end of the
// call, so that a proxy need not decode the examples.
const (
	epochAt    = 0
	affinityAt = 8  // offset of the hash of the first source
	sizeAt     = 16 // offset of the size of the ranges and steps
	tailSize   = 20 + len(marker)
	headerSize = 5 // size of the raw's header, always in the longest form
	raw32      = 0xdb
)

// Append appends the request as an argument.
func (r Request) Append(b []byte) []byte {
	content := mpack.AppendArrayHeader(nil, len(r.Ranges))
	affinity := fnv.New64a()
	for i, x := range r.Ranges {
		content = mpack.AppendRaw(mpack.AppendArrayHeader(content, 3), x.Source)
		content = x.To.append(mpack.AppendInt(content, x.From))
		if i == 0 {
			affinity.Write([]byte(x.Source))
		}
	}
	content = mpack.AppendArrayHeader(content, len(r.Steps))
	for _, s := range r.Steps {
		content = mpack.AppendInt(mpack.AppendUint(mpack.AppendArrayHeader(content, 2), uint64(s.Range)), s.Offset)
	}
	b = binary.BigEndian.AppendUint32(append(b, raw32), uint32(len(content)+tailSize))
	b = affinity.Sum(binary.BigEndian.AppendUint64(append(b, content...), r.Epoch))
	return append(binary.BigEndian.AppendUint32(b, uint32(len(content))), marker...)
}

// split returns the parts of encoded arguments that end with a request. tail is nil if they do not.
func split(args []byte) (before, content, tail []byte) {
	if len(args) < headerSize+tailSize || !bytes.HasSuffix(args, []byte(marker)) {
		return args, nil, nil
	}
	end := len(args) - tailSize
	start := int64(end) - int64(binary.BigEndian.Uint32(args[end+sizeAt:]))
	if start < headerSize || args[start-headerSize] != raw32 {
		return args, nil, nil
	}
	return args[:start-headerSize], args[start:end], args[end:]
}

// maxText limits the bytes in the texts of a range.
const maxText = 1024

// Cut splits a call's encoded arguments, which include a surplus argument, into the trailing request and the rest. The
// request is nil if there is none.
func Cut(args []byte) (r *Request, rest []byte, err error) {
	rest, content, tail := split(args)
	if tail == nil {
		return nil, args, nil
	}
	r = &Request{Epoch: binary.BigEndian.Uint64(tail[epochAt:])}
	reader := mpack.NewReader(content)
	d := mpack.Decode(&reader)
	r.Ranges = mpack.List(d, func(d *mpack.Decoder) (x Range) {
		d.Tuple(&x.Source, &x.From, x.To.read)
		if len(x.Source)+len(x.To.Since) > maxText {
			d.Fail(mpack.ErrLength)
		}
		return x
	})
	r.Steps = mpack.List(d, func(d *mpack.Decoder) Step {
		d.ArrayOf(2)
		s := Step{Range: int(d.Uint32()), Offset: d.Int64()}
		if s.Range >= len(r.Ranges) {
			d.Fail(mpack.ErrLength)
		}
		return s
	})
	return r, rest, d.Err()
}

// Affinity returns the bytes by which a proxy sends the calls of a consumer to one server, or nil if the params of a
// call with a surplus argument have no request.
func Affinity(params []byte) []byte {
	if _, _, tail := split(params); tail != nil {
		return tail[affinityAt:sizeAt]
	}
	return nil
}

// Uncheck sets the epoch of the request at the end of params to 0, for the copy of a call that a challenger receives.
func Uncheck(params []byte) {
	if _, _, tail := split(params); tail != nil {
		clear(tail[epochAt:affinityAt])
	}
}
