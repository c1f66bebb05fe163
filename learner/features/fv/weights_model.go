package fv

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends the model: [[version], diff, common], where each table is
//
//	[documents, [{key: frequency}], [{group: frequency}], [{group: length}], {prefix: weight}]
func (w *WeightManager) Pack(b []byte) []byte {
	w.mu.RLock()
	defer w.mu.RUnlock()
	b = mpack.AppendArrayHeader(b, 3)
	b = appendVersion(b, w.version)
	b = w.appendDiff(b)
	return w.appendCommon(b)
}

func appendVersion(b []byte, v uint64) []byte {
	return mpack.AppendUint(mpack.AppendArrayHeader(b, 1), v)
}

func (w *WeightManager) appendDiff(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), w.documents.diff())
	b = w.features.appendDiff(b)
	b = w.groups.appendDiff(b)
	b = w.lengths.appendDiff(b)
	return appendMap(b, w.userDiff())
}

func (w *WeightManager) appendCommon(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), w.documents.common)
	b = w.features.appendCommon(b)
	b = w.groups.appendCommon(b)
	b = w.lengths.appendCommon(b)
	return appendMap(b, w.user.common)
}

func appendMap(b []byte, m map[string]float64) []byte {
	b = mpack.AppendMapHeader(b, len(m))
	for k, v := range m {
		b = mpack.AppendRaw(b, k)
		b = mpack.AppendFloat64(b, v)
	}
	return b
}

// Unpack decodes a model without changing the current one, which commit
// replaces. With dropUnmixed, it drops the model's diff, because the server that
// sent the model will share that itself at the next MIX.
func (w *WeightManager) Unpack(r *mpack.Reader, dropUnmixed bool) (commit func(), err error) {
	var m WeightManager
	var diff any = m.readDiff
	if dropUnmixed {
		diff = nil
	}
	d := mpack.Decode(r)
	d.Fields(m.readVersion, diff, m.readCommon)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("weight manager: %w", err)
	}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.replace(&m)
	}, nil
}

func (w *WeightManager) readVersion(d *mpack.Decoder) { d.Fields(&w.version) }

func (w *WeightManager) readDiff(d *mpack.Decoder) {
	w.readTables(d, &w.documents.own, &w.user.own, (*counters).setDiff)
}

func (w *WeightManager) readCommon(d *mpack.Decoder) {
	w.readTables(d, &w.documents.common, &w.user.common, (*counters).setCommon)
}

// readTables reads the diff or the common part into an empty manager. If a key
// repeats, the last value is used.
func (w *WeightManager) readTables(d *mpack.Decoder, documents *uint64, user *map[string]float64,
	set func(t *counters, id uint32, x float64)) {
	table := func(t *counters) func(d *mpack.Decoder) {
		return func(d *mpack.Decoder) {
			d.Fields(func(d *mpack.Decoder) {
				readMap(d, func(key []byte, x float64) { set(t, t.intern(key, hashKey(key)), x) })
			})
		}
	}
	d.Fields(documents, table(&w.features), table(&w.groups), table(&w.lengths), func(d *mpack.Decoder) {
		*user = map[string]float64{}
		readMap(d, func(key []byte, x float64) { (*user)[string(key)] = x })
	})
}

func readMap(d *mpack.Decoder, put func(key []byte, x float64)) {
	for range d.Map() {
		key, x := d.Raw(), d.Float64()
		if d.Err() != nil {
			return
		}
		if x-x == 0 { // skips values that are not finite, which a bug in the original produces
			put(key, x)
		}
	}
}
