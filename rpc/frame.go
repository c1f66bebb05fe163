package rpc

import (
	"encoding/binary"
	"errors"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Types of messages.
const (
	typeRequest  = 0
	typeResponse = 1
	typeNotify   = 2
)

var errBadMessage = errors.New("not a MessagePack-RPC message")

// nilObject replaces params and results that are missing in a message.
var nilObject = []byte{0xc0}

// A msgpackCodeClass says what kind of data follows a MessagePack code byte.
type msgpackCodeClass uint8

const (
	classBad   msgpackCodeClass = iota // an invalid code byte, or an extension type
	classFixed                         // a value with n bytes after its code byte
	classRaw                           // a length of n bytes (n = 0: in the code), then the data
	classArray                         // an element count of n bytes (n = 0: in the code), then the elements
	classMap                           // an entry count of n bytes (n = 0: in the code), then the keys and values
)

// msgpackCodeInfo describes a code byte: its class, and the number n of bytes of data or length after it.
type msgpackCodeInfo struct {
	class msgpackCodeClass
	n     uint8
}

// codes contains the class of each code byte.
var codes = func() (t [256]msgpackCodeInfo) {
	for c := range t {
		switch {
		case c < 0x80 || c >= 0xe0:
			t[c] = msgpackCodeInfo{classFixed, 0}
		case c < 0x90:
			t[c] = msgpackCodeInfo{classMap, 0}
		case c < 0xa0:
			t[c] = msgpackCodeInfo{classArray, 0}
		case c < 0xc0:
			t[c] = msgpackCodeInfo{classRaw, 0}
		}
	}
	for c, e := range map[byte]msgpackCodeInfo{
		0xc0: {classFixed, 0}, 0xc2: {classFixed, 0}, 0xc3: {classFixed, 0},
		0xc4: {classRaw, 1}, 0xc5: {classRaw, 2}, 0xc6: {classRaw, 4},
		0xca: {classFixed, 4}, 0xcb: {classFixed, 8},
		0xcc: {classFixed, 1}, 0xcd: {classFixed, 2}, 0xce: {classFixed, 4}, 0xcf: {classFixed, 8},
		0xd0: {classFixed, 1}, 0xd1: {classFixed, 2}, 0xd2: {classFixed, 4}, 0xd3: {classFixed, 8},
		0xd9: {classRaw, 1}, 0xda: {classRaw, 2}, 0xdb: {classRaw, 4},
		0xdc: {classArray, 2}, 0xdd: {classArray, 4},
		0xde: {classMap, 2}, 0xdf: {classMap, 4},
	} {
		t[c] = e
	}
	return t
}()

// fixedLengths has, for each code byte, the length of its object if the code alone determines it, and otherwise 0.
var fixedLengths = func() (t [256]uint8) {
	for i, c := range codes {
		switch {
		case c.class == classFixed:
			t[i] = 1 + c.n
		case c.class == classRaw && c.n == 0:
			t[i] = 1 + uint8(i&0x1f)
		}
	}
	return t
}()

// messageScanner finds the end of a message while its bytes arrive, and records where the first elements of the message
// start. It examines every byte only once. It stores no bytes, so each call of scan must be given all bytes of the
// message that have arrived so far.
type messageScanner struct {
	// objectsLeft counts the objects still to come in each open container.
	objectsLeft [mpack.MaxDepth + 1]uint64

	// depth is the number of open containers.
	depth int

	// pos is the number of bytes scanned so far.
	pos int

	// rawBytesLeft is the number of bytes still to come of the current string or binary.
	rawBytesLeft uint64

	// elemOffsets has the offsets of the message's first elements.
	elemOffsets [5]int

	// elemCount counts the top-level elements of the message whose first byte has been scanned.
	elemCount int
}

// reset prepares s for the next message.
func (s *messageScanner) reset() {
	s.depth, s.pos, s.rawBytesLeft, s.elemCount = 0, 0, 0, 0
	s.objectsLeft[0] = 1
}

// scan reports whether b starts with a complete message, whose length is then
// s.pos. It returns an error if b cannot become a valid message. It can be
// called again with the same or more bytes.
func (s *messageScanner) scan(b []byte) (done bool, err error) {
	pos, d := s.pos, s.depth
	n := s.objectsLeft[d]
	for {
		if s.rawBytesLeft > 0 {
			have := uint64(len(b) - pos)
			if have < s.rawBytesLeft {
				s.rawBytesLeft -= have
				pos = len(b)
				break
			}
			pos += int(s.rawBytesLeft)
			s.rawBytesLeft = 0
		}
		// Inside the message's elements, skip small objects in a tight loop. This is the path of most objects.
		if d > 1 {
			for n > 0 && pos < len(b) {
				if size := shortDatumPairLength(b[pos:]); size > 0 && d < mpack.MaxDepth {
					pos += size
					n--
					continue
				}
				size := int(fixedLengths[b[pos]])
				if size == 0 && b[pos] == 0x92 && d < mpack.MaxDepth {
					size = twoElementArrayLength(b[pos:])
				}
				if size == 0 || size > len(b)-pos {
					break
				}
				pos += size
				n--
			}
		}
		for n == 0 {
			if d == 0 {
				s.pos, s.depth, s.objectsLeft[0] = pos, 0, 0
				return true, nil
			}
			d--
			n = s.objectsLeft[d]
		}
		if pos >= len(b) {
			break
		}
		c := codes[b[pos]]
		next := pos + 1 + int(c.n)
		if next > len(b) {
			if c.class == classBad || d == 0 && c.class != classArray {
				return false, errBadMessage
			}
			break
		}
		if d == 1 {
			if s.elemCount < len(s.elemOffsets) {
				s.elemOffsets[s.elemCount] = pos
			}
			s.elemCount++
		}
		n--
		if c.class == classFixed {
			if d == 0 {
				return false, errBadMessage
			}
			pos = next
			continue
		}
		var size uint64
		switch c.n {
		case 0:
			size = uint64(b[pos] & 0x0f)
			if c.class == classRaw {
				size = uint64(b[pos] & 0x1f)
			}
		case 1:
			size = uint64(b[pos+1])
		case 2:
			size = uint64(binary.BigEndian.Uint16(b[pos+1:]))
		case 4:
			size = uint64(binary.BigEndian.Uint32(b[pos+1:]))
		}
		pos = next
		switch c.class {
		case classRaw:
			if d == 0 {
				return false, errBadMessage
			}
			s.rawBytesLeft = size
		case classArray, classMap:
			if d == 0 && c.class != classArray {
				return false, errBadMessage
			}
			if d == mpack.MaxDepth {
				return false, errBadMessage
			}
			s.objectsLeft[d] = n
			d++
			n = size
			if c.class == classMap {
				n *= 2
			}
		default:
			return false, errBadMessage
		}
	}
	s.pos, s.depth, s.objectsLeft[d] = pos, d, n
	return false, nil
}

// minMessageSize returns a lower bound of the message's length, assuming one byte for each object that has not arrived.
// The message's type and id are not counted: a proxy may replace the id by a longer one, and a request that met the
// size limit at the proxy must also meet it at the server.
func (s *messageScanner) minMessageSize() uint64 {
	n := uint64(s.pos) + s.rawBytesLeft
	for _, left := range s.objectsLeft[:s.depth+1] {
		n += left
	}
	if s.elemCount > 2 {
		n -= uint64(s.elemOffsets[2])
	}
	return n
}

// dropScanned lets the caller discard the bytes that s has scanned so far, and returns their number. Scanning continues
// after them, but the message's elements can no longer be read.
func (s *messageScanner) dropScanned() (n int) {
	n, s.pos = s.pos, 0
	return n
}

// shortDatumPairLength returns the encoded length of the object at the start of b if that is a key-value pair as in a
// datum: a short string, and another short string or a double. It returns 0 for other objects, and near the end of b.
//
// It uses no lookup table, so that finding the next object takes only two dependent loads from memory.
func shortDatumPairLength(b []byte) int {
	if len(b) < 66 || b[0] != 0x92 || b[1]&0xe0 != 0xa0 {
		return 0
	}
	at := 2 + int(b[1]&0x1f)
	if b[at] == 0xcb {
		return at + 9
	} else if b[at]&0xe0 == 0xa0 {
		return at + 1 + int(b[at]&0x1f)
	}
	return 0
}

// twoElementArrayLength returns the encoded length of the two-element array at the start of b, if the first byte of
// each element determines its length. Otherwise it returns 0.
func twoElementArrayLength(b []byte) int {
	if len(b) < 2 {
		return 0
	}
	first := 1 + int(fixedLengths[b[1]])
	if first == 1 || first >= len(b) || fixedLengths[b[first]] == 0 {
		return 0
	}
	return first + int(fixedLengths[b[first]])
}

// topLevelElement returns the k-th element (k < 4) of the complete message b, and nil
// if the message has fewer.
func (s *messageScanner) topLevelElement(b []byte, k int) []byte {
	if k >= s.elemCount {
		return nil
	}
	end := s.pos
	if k+1 < s.elemCount {
		end = s.elemOffsets[k+1]
	}
	return b[s.elemOffsets[k]:end:end]
}

// parseRequest reads the envelope of the complete message b into r, as leniently as
// the original Jubatus's servers: surplus elements are ignored, a missing type or id
// counts as 0, and missing params as nil. ok is false if b is not a request.
func (s *messageScanner) parseRequest(b []byte, r *Request) (ok bool) {
	typ, ok := readUint32(s.topLevelElement(b, 0))
	if !ok || typ != typeRequest && typ != typeNotify {
		return false
	}
	k := 1
	r.ID = 0
	if r.Notify = typ == typeNotify; !r.Notify {
		if r.ID, ok = readUint32(s.topLevelElement(b, 1)); !ok {
			return false
		}
		k = 2
	}
	name := mpack.NewReader(s.topLevelElement(b, k))
	method, err := name.Raw()
	if err != nil {
		return false
	}
	r.Method = method
	r.Params = s.topLevelElement(b, k+1)
	if r.Params == nil {
		r.Params = nilObject
	}
	return true
}

// parsePartialRequest is like parseRequest for a message of which only the beginning has arrived. ok is false unless
// that beginning includes the whole name of the method.
func (s *messageScanner) parsePartialRequest(b []byte, r *Request) (ok bool) {
	typ, ok := readUint32(s.topLevelElement(b, 0))
	params := 3
	if typ == typeNotify {
		params = 2
	}
	if !ok || s.elemCount <= params {
		return false
	}
	ok = s.parseRequest(b, r)
	r.Params = nilObject
	return ok
}

// readUint32 reads the element b, which must be a 32-bit integer. A missing element counts as 0.
func readUint32(b []byte) (uint32, bool) {
	switch {
	case b == nil:
		return 0, true
	case b[0] < 0x80:
		return uint32(b[0]), true
	}
	r := mpack.NewReader(b)
	v, err := r.Uint32()
	return v, err == nil
}

// responseID returns the id in the response b, which may be incomplete. ok is false if b is not a response, or too
// little of it has arrived.
func (s *messageScanner) responseID(b []byte) (id uint32, ok bool) {
	typ, ok := readUint32(s.topLevelElement(b, 0))
	if !ok || typ != typeResponse || s.elemCount < 3 {
		return 0, false
	}
	return readUint32(s.topLevelElement(b, 1))
}

// parseResponse reads the envelope of the complete message b, which must be a
// response.
func (s *messageScanner) parseResponse(b []byte) (id uint32, errObj, result []byte, ok bool) {
	if id, ok = s.responseID(b); !ok {
		return 0, nil, nil, false
	}
	errObj, result = s.topLevelElement(b, 2), s.topLevelElement(b, 3)
	if result == nil {
		result = nilObject
	}
	return id, errObj, result, true
}
