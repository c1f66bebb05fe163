package parquetfile

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"math"
)

// arrowType is what Parquet's own types do not say about a column. Writers that are based on Apache
// Arrow, such as pandas and Polars, add it to the metadata.
type arrowType struct {
	zone        string  // the time zone of a timestamp
	perSecond   float64 // how many units of a duration make a second; 0 for other types
	categorical bool    // the column has a dictionary, like a category of pandas
	frequency   string  // the frequency of pandas' periods, such as M or Q-DEC
}

// Field indexes and enum values from Message.fbs and Schema.fbs of Apache Arrow.
const (
	messageHeader                         = 2
	schemaFields                          = 1
	fieldTypeID, fieldType, fieldChildren = 2, 3, 5
	fieldDictionary, fieldMetadata        = 4, 6
	pairKey, pairValue                    = 0, 1
	timestampID, timestampZone            = 10, 1
	durationID, durationUnit              = 18, 0
)

// arrowTypes returns the types of the n leaves of a schema in base64. All types are zero if the schema is absent or
// damaged.
func arrowTypes(schema string, n int) (types []arrowType) {
	defer func() {
		if recover() != nil || len(types) != n { // an offset beyond the end causes a panic
			types = make([]arrowType, n)
		}
	}()
	b, _ := base64.StdEncoding.DecodeString(schema)
	if len(b) < 8 {
		return nil
	}
	if binary.LittleEndian.Uint32(b) == math.MaxUint32 { // newer writers put a continuation marker before the length
		b = b[4:]
	}
	f := flatbuffer(b[4:])
	left := len(f) / 4 // limits the visited fields, because shared offsets could repeat them
	var visit func(vector, depth int)
	visit = func(vector, depth int) {
		for i := 0; i < f.uint32(vector) && left > 0 && depth < math.MaxUint8; i++ {
			left--
			field := f.follow(vector + 4 + 4*i)
			if children := f.child(field, fieldChildren); children != 0 && f.uint32(children) > 0 {
				visit(children, depth+1)
			} else {
				types = append(types, f.arrowType(field))
			}
		}
	}
	visit(f.child(f.child(f.follow(0), messageHeader), schemaFields), 0)
	return types
}

func (f flatbuffer) arrowType(field int) (t arrowType) {
	t.categorical = f.member(field, fieldDictionary) != 0
	if f.metadata(field, "ARROW:extension:name") == "pandas.period" {
		var period struct{ Freq string }
		if json.Unmarshal([]byte(f.metadata(field, "ARROW:extension:metadata")), &period) == nil {
			t.frequency = period.Freq
		}
	}
	switch typ := f.child(field, fieldType); f[f.member(field, fieldTypeID)] {
	case timestampID:
		t.zone = f.text(typ, timestampZone)
	case durationID:
		t.perSecond = 1e3
		if unit := f.member(typ, durationUnit); unit != 0 {
			t.perSecond = []float64{1, 1e3, 1e6, 1e9}[f.uint16(unit)]
		}
	}
	return t
}

// metadata returns the value that a field's metadata have for a key, or "".
func (f flatbuffer) metadata(field int, key string) string {
	const maxPairs = 16 // shared offsets could repeat a long list for every field
	pairs := f.child(field, fieldMetadata)
	for i := 0; pairs != 0 && i < min(f.uint32(pairs), maxPairs); i++ {
		if pair := f.follow(pairs + 4 + 4*i); f.text(pair, pairKey) == key {
			return f.text(pair, pairValue)
		}
	}
	return ""
}

// flatbuffer is data in the format of FlatBuffers. Its methods take and return positions, and panic
// if they are out of range.
type flatbuffer []byte

func (f flatbuffer) uint16(at int) int { return int(binary.LittleEndian.Uint16(f[at:])) }

func (f flatbuffer) uint32(at int) int { return int(binary.LittleEndian.Uint32(f[at:])) }

// follow returns what an offset points to.
func (f flatbuffer) follow(at int) int { return at + f.uint32(at) }

// member returns the position of a table's field with the given index, or 0 if it is absent.
func (f flatbuffer) member(table, index int) int {
	vtable := table - int(int32(f.uint32(table)))
	if entry := 4 + 2*index; entry < f.uint16(vtable) && f.uint16(vtable+entry) != 0 {
		return table + f.uint16(vtable+entry)
	}
	return 0
}

// child returns the table, vector or string in a field of a table, or 0 if it is absent.
func (f flatbuffer) child(table, index int) int {
	if at := f.member(table, index); at != 0 {
		return f.follow(at)
	}
	return 0
}

// text returns the start of the string in a field of a table, or "" if it is absent.
func (f flatbuffer) text(table, index int) string {
	const longest = 64
	if at := f.child(table, index); at != 0 {
		return string(f[at+4:][:min(f.uint32(at), longest)])
	}
	return ""
}
