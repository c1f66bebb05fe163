package stat

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The first element of a model of edition 2 is its format.
const (
	plainFormat = 2
	// copiesFormat is for a server of a cluster in which keys have two owners.
	copiesFormat = 3
)

// Pack implements engine.Engine:
//
//	[2, {key: [value… oldest first]}, [e, n]]
//	[3, [copy…], [e, n]]
//
// A combined model has each value once, so it needs neither stamps nor removals.
func (s *perKey) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	if s.hasCopies && !s.env.Combine {
		b = s.appendCopies(mpack.AppendUint(b, copiesFormat))
	} else {
		b = s.appendValues(mpack.AppendUint(b, plainFormat))
	}
	return appendSpread(b, s.shared)
}

func (s *perKey) appendValues(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(s.windows))
	for _, key := range slices.Sorted(maps.Keys(s.windows)) {
		values := &s.windows[key].values
		b = mpack.AppendArrayHeader(mpack.AppendRaw(b, key), values.len())
		for i := range values.len() {
			b = mpack.AppendFloat64(b, values.at(i))
		}
	}
	return b
}

func (s *perKey) appendCopies(b []byte) []byte {
	keys := s.knownKeys()
	slices.Sort(keys)
	b = mpack.AppendArrayHeader(b, len(keys))
	for _, key := range keys {
		b = s.copyOf(key).append(b)
	}
	return b
}

// Unpack implements engine.Engine. From a peer's model, it takes only the shared part. It keeps
// all keys, even more than max_keys.
func (s *perKey) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	loaded := &perKey{size: s.size, windows: map[string]*series{}}
	d := mpack.Decode(r)
	d.ArrayOf(3)
	switch format := d.Uint64(); format {
	case plainFormat:
		for n := d.Map(); n > 0 && d.Err() == nil; n-- {
			key := d.String()
			loaded.windows[key] = s.readWindow(d, key)
		}
	case copiesFormat:
		loaded.hasCopies = true
		for n := d.Array(); n > 0 && d.Err() == nil; n-- {
			loaded.replace(s.readCopy(d))
		}
	default:
		d.Fail(fmt.Errorf("it has the format %d, but this version reads only %d and %d", format, plainFormat, copiesFormat))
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
			s.combine(loaded)
		case from == engine.FromFile:
			s.windows, s.removals, s.hasCopies = loaded.windows, loaded.removals, loaded.hasCopies
		}
	}, nil
}

func (s *perKey) readWindow(d *mpack.Decoder, key string) *series {
	n, w := d.Array(), new(series)
	if n == 0 || int64(n) > s.size {
		d.Fail(s.errWindowSize(key, n))
	}
	for ; n > 0 && d.Err() == nil; n-- {
		value := d.Float64()
		d.Fail(finite.Check(key, value))
		w.values.items = append(w.values.items, value)
	}
	return w
}

func (s *perKey) errWindowSize(key string, values int) error {
	return fmt.Errorf("the key %.100q has %d values, but window_size is %d", key, values, s.size)
}

// combine adds the keys of another server's model of which this server is the first owner. Their second owner collects
// them from here.
func (s *perKey) combine(other *perKey) {
	s.hasCopies = s.hasCopies || other.hasCopies

	// If keys had one owner, no client has seen the values that non-owners had for a key.
	if s.env.Peers != nil && s.env.Peers.Strays() && !s.hasCopies {
		return
	}

	for _, key := range other.knownKeys() {
		if !s.env.Owns([]byte(key), 1) {
			continue
		}
		mine, theirs := s.copyOf(key), other.copyOf(key)
		if s.hasCopies {
			s.replace(mine.merge(theirs, s.size))
		} else {
			s.replace(keyCopy{key: key, unstamped: last(slices.Concat(mine.unstamped, theirs.unstamped), s.size)})
		}
	}
}
