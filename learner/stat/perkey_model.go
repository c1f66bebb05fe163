package stat

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// modelFormat is the first element of a model of edition 2.
const modelFormat = 2

// Pack implements engine.Engine:
//
//	[2, {key: [value… oldest first]}, [e, n]]
func (s *perKey) Pack(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 3), modelFormat)
	b = mpack.AppendMapHeader(b, len(s.windows))
	for _, key := range slices.Sorted(maps.Keys(s.windows)) {
		r := s.windows[key]
		b = mpack.AppendArrayHeader(mpack.AppendRaw(b, key), len(r.values))
		for i := range r.values {
			b = mpack.AppendFloat64(b, r.values[(r.oldest+i)%len(r.values)])
		}
	}
	return appendSpread(b, s.shared)
}

// Unpack implements engine.Engine. From a peer's model, it takes only the shared part. It keeps
// all keys, even more than max_keys.
func (s *perKey) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(3)
	if format := d.Uint64(); format != modelFormat {
		d.Fail(fmt.Errorf("it has the format %d, but this version reads only %d", format, modelFormat))
	}
	windows := map[string]*ring{}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		key := d.String()
		windows[key] = s.readWindow(d, key)
	}
	shared := readSpread(d)
	if !(finite.Ok(shared.e) && shared.e >= 0 && shared.n <= 1<<53) {
		d.Fail(errors.New("the sums for the entropy are not valid"))
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("stat model: %w", err)
	}
	return func() {
		s.shared = shared
		switch {
		case s.env.Combine:
			s.combine(windows)
		case from == engine.FromFile:
			s.windows = windows
		}
	}, nil
}

func (s *perKey) readWindow(d *mpack.Decoder, key string) *ring {
	n, r := d.Array(), new(ring)
	if n == 0 || int64(n) > s.size {
		d.Fail(fmt.Errorf("the key %.100q has %d values, but window_size is %d", key, n, s.size))
	}
	for ; n > 0 && d.Err() == nil; n-- {
		value := d.Float64()
		d.Fail(finite.Check(key, value))
		r.values = append(r.values, value)
	}
	return r
}

// combine adds the keys of another server's model that belong here.
func (s *perKey) combine(windows map[string]*ring) {
	for key, r := range windows {
		if s.env.Owns([]byte(key), 1) {
			mine := s.window([]byte(key))
			for _, value := range r.values {
				mine.push(value, s.size)
			}
		}
	}
}
