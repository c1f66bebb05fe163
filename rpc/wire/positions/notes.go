package positions

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A Map also has notes on its sources. A note is an entry whose key is a source, "#" and a kind; no topic has that character
// in its name. Notes merge like positions, so journals, files and MIX carry them, even in release 1.5.0. A note applies only
// while its source has the same generation.
const (
	noteSeparator = "#"
	bookmarkNote  = "#last"    // The last record that the model has received; see Bookmark.
	epochNote     = "#epoch"   // See LeaderEpoch.
	clearedNote   = "#cleared" // The source's position at the last clear.
	gapNote       = "#gap/"    // It is followed by GENERATION/FROM; see Gap.
)

// IsNote reports whether a key of a Map is that of a note instead of a source.
func IsNote(key string) bool { return strings.Contains(key, noteSeparator) }

// Sources returns the sorted names of the sources that have a position or a note.
func (m Map) Sources() []string {
	var all []string
	for key := range m {
		source, _, _ := strings.Cut(key, noteSeparator)
		all = append(all, source)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// note returns the note of the given kind, if it belongs to the source's current generation.
func (m Map) note(source, kind string) (Position, bool) {
	p, found := m[source+kind]
	return p, found && p.Generation == m[source].Generation
}

// AddNotes makes the request store notes if its call succeeds.
func (r *Request) AddNotes(notes Map) {
	for key, p := range notes {
		r.Ranges = append(r.Ranges, Range{Source: key, From: p.Offset, To: p})
	}
}

// Bookmark describes the last record that a model has received from a source. Unlike an offset, it also identifies that
// record in a mirror of the topic.
type Bookmark struct {
	Offset   int64
	Time     int64  // The record's timestamp in milliseconds.
	Checksum uint32 // The CRC-32 of its key and value.
	Group    uint32 // The CRC-32 of the name of the consumer group that has read it, or 0.
}

const bookmarkFormat = "%d %x %x"

// SetBookmark notes the last record of a source.
func (m Map) SetBookmark(source string, generation uint64, b Bookmark) {
	m[source+bookmarkNote] = Position{Generation: generation, Offset: b.Offset, Since: fmt.Sprintf(bookmarkFormat, b.Time, b.Checksum, b.Group)}
}

// Bookmark returns the last record of a source. Models of release 1.5.0 have none.
func (m Map) Bookmark(source string) (Bookmark, bool) {
	p, found := m.note(source, bookmarkNote)
	b := Bookmark{Offset: p.Offset}
	if _, err := fmt.Sscanf(p.Since, bookmarkFormat, &b.Time, &b.Checksum, &b.Group); !found || err != nil {
		return Bookmark{}, false
	}
	return b, true
}

// SetLeaderEpoch notes the leader epoch of the record before an offset of a source.
func (m Map) SetLeaderEpoch(source string, generation uint64, offset int64, epoch int32) {
	m[source+epochNote] = Position{Generation: generation, Offset: offset, Since: strconv.Itoa(int(epoch))}
}

// LeaderEpoch returns the leader epoch of the record before a source's position, from which a broker can tell whether it
// still has that record. There is none if the position has moved without a new note.
func (m Map) LeaderEpoch(source string) (epoch int32, found bool) {
	p, found := m.note(source, epochNote)
	number, err := strconv.ParseInt(p.Since, 10, 32)
	if !found || err != nil || p.Offset != m[source].Offset {
		return 0, false
	}
	return int32(number), true
}

// NoteClear records that the model has forgotten all records before its positions.
func (m Map) NoteClear() {
	for source, p := range maps.Clone(m) {
		if !IsNote(source) {
			m[source+clearedNote] = p
		}
	}
}

// Cleared returns the offset before which the model has forgotten the records of a source, or 0.
func (m Map) Cleared(source string) int64 {
	if p, found := m.note(source, clearedNote); found {
		return p.Offset
	}
	return 0
}

// Gap is a range of offsets that readers skip. It includes From, and excludes To.
type Gap struct{ From, To int64 }

// Gaps are the gaps of one source, in any order.
type Gaps []Gap

// Contain reports whether an offset is in a gap.
func (all Gaps) Contain(offset int64) bool {
	for _, g := range all {
		if g.From <= offset && offset < g.To {
			return true
		}
	}
	return false
}

func gapPrefix(source string, generation uint64) string {
	return fmt.Sprintf("%s%s%d/", source, gapNote, generation)
}

// AddGap notes a gap of a source, unless it is empty.
func (m Map) AddGap(source string, generation uint64, g Gap) {
	if g.From < g.To {
		key := gapPrefix(source, generation) + strconv.FormatInt(g.From, 10)
		m.Merge(Map{key: {Generation: generation, Offset: g.To}})
	}
}

// Gaps returns the gaps that a reader encounters in a source, starting at the position from.
func (m Map) Gaps(source string, from Position) (all Gaps) {
	prefix := gapPrefix(source, from.Generation)
	for key, end := range m {
		digits, isGap := strings.CutPrefix(key, prefix)
		if !isGap || end.Offset <= from.Offset {
			continue
		}
		if begin, err := strconv.ParseInt(digits, 10, 64); err == nil {
			all = append(all, Gap{begin, end.Offset})
		}
	}
	return all
}
