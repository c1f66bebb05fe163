// Package positions encodes how far a model has learned its sources, which are the partitions of topics.
//
// A consumer reads the positions with the method Get, and adds a Request to each call that learns records. The server
// records the new positions together with the examples. Model files and the payloads of MIX carry them in a trailer,
// which release 1.4.0 and the original ignore.
package positions

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Position is how far a model has learned one source.
type Position struct {
	// Generation grows when a user moves the position, so that an earlier offset can supersede a later one.
	Generation uint64
	Offset     int64  // offset of the next record
	Since      string // the value of --since that has caused the last move, or ""
}

// After reports whether a position supersedes another.
func (p Position) After(other Position) bool {
	return cmp.Or(cmp.Compare(p.Generation, other.Generation), cmp.Compare(p.Offset, other.Offset)) > 0
}

func (p Position) append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 3), p.Generation)
	return mpack.AppendRaw(mpack.AppendInt(b, p.Offset), p.Since)
}

func (p *Position) read(d *mpack.Decoder) { d.Tuple(&p.Generation, &p.Offset, &p.Since) }

// Source returns the name of a partition. id distinguishes its topic from others of that name.
func Source(topic, id string, partition int32) string {
	return fmt.Sprintf("%s/%s/%d", topic, id, partition)
}

// TopicOf returns the topic in the name of a source.
func TopicOf(source string) string {
	topic, _, _ := strings.Cut(source, "/")
	return topic
}

// Map has positions by the names of their sources.
type Map map[string]Position

// News returns the positions in other that m lacks or that supersede those in m.
func (m Map) News(other Map) Map {
	news := Map{}
	for source, p := range other {
		if own, known := m[source]; !known || p.After(own) {
			news[source] = p
		}
	}
	return news
}

// Merge copies the new and later positions of other into m.
func (m Map) Merge(other Map) { maps.Copy(m, m.News(other)) }

// Append appends {source: [generation, offset, since]}.
func (m Map) Append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(m))
	for _, source := range slices.Sorted(maps.Keys(m)) {
		b = m[source].append(mpack.AppendRaw(b, source))
	}
	return b
}

// Read reads what Append has written.
func (m *Map) Read(d *mpack.Decoder) {
	*m = Map{}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		var p Position
		source := d.String()
		p.read(d)
		(*m)[source] = p
	}
}

// marker ends trailers and requests, so that payloads without them need no decoding.
const marker = "jubatus positions"

const trailerVersion = 1

// AppendTrailer appends [version, positions, marker] to a model or a payload of MIX, unless the map is empty.
func (m Map) AppendTrailer(b []byte) []byte {
	if len(m) == 0 {
		return b
	}
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 3), trailerVersion)
	return mpack.AppendRaw(m.Append(b), marker)
}

// ReadTrailer returns the positions after the objects of a payload. The map is empty if there is no trailer.
func ReadTrailer(payload []byte) (Map, error) {
	m := Map{}
	if !bytes.HasSuffix(payload, []byte(marker)) {
		return m, nil
	}
	r := mpack.NewReader(payload)
	err := r.Skip()
	var last []byte
	for err == nil && r.Len() > 0 {
		last, err = r.Object()
	}
	trailer := mpack.NewReader(last)
	d := mpack.Decode(&trailer)
	d.ArrayOf(3)
	version := d.Uint64()
	if d.Err() != nil { // a user's text resembles the marker
		return m, err
	}
	if err := format.Check("the positions in topics", version, trailerVersion); err != nil {
		return nil, err
	}
	m.Read(d)
	return m, cmp.Or(err, d.Err())
}
