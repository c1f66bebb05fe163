package similar

import (
	"bytes"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// ReplaceWords makes an update of a row replace the words of its keys, in euclid and cosine from edition 2 on. It appends the
// row's other words under these keys to v, with the value 0. That also overrides the copy of a server that is down.
func (x *Index) ReplaceWords(c *engine.Call, id []byte, v *fv.Vector) {
	if x.values == nil {
		return
	}
	// A replay must give the rows that the server had, and journals before format 10 lack this number.
	_, err := c.Number(func() (uint64, error) { return 1, nil })
	row, ok := x.Rows.Find(id)
	if err != nil || !ok {
		return
	}

	keys, kept := map[string]bool{}, map[string]bool{}
	for i := range v.Len() {
		if key, ok := stringKey(v.Key(i)); ok {
			unmarked, _, _ := fv.CutMark(v.Key(i))
			keys[string(key)], kept[string(unmarked)] = true, true
		}
	}

	rows := x.values().Store()
	for feature := range rows.Values(row) {
		name := []byte(rows.Name(feature))
		unmarked, _, _ := fv.CutMark(name)
		if key, ok := stringKey(name); ok && keys[string(key)] && !kept[string(unmarked)] {
			v.Append(name, 0)
		}
	}
}

// stringKey returns the key of a feature that the converter auto or a rule has made of a string.
func stringKey(name []byte) (key []byte, ok bool) {
	kind, key := fv.KindOf(name)
	if kind == fv.Plain && !bytes.HasSuffix(name, []byte("@num")) {
		key, _, ok = bytes.Cut(name, []byte("$")) // rules refuse keys with a $
		return key, ok
	}
	return key, kind == fv.Word
}
