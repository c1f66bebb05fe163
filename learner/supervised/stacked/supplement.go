package stacked

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var (
	_ engine.Supplemented     = (*Model)(nil)
	_ engine.SupplementedFold = (*fold)(nil)
)

// supplement holds the fields that are sent along with a diff; see engine.Supplemented. The zero value is empty.
type supplement struct {
	starts linear.Starts // empty in a MIX result
	shapes *shapes       // nil if the server has learned no row, or if a result has the rows of several servers
}

// shapes are the shapes that one server has built since the last MIX, and that its weights fit.
type shapes struct {
	target  shape.Built
	columns map[string]*shape.Built
}

// column returns the shape of the column with the given key, which is the zero value if the server has built none.
func (s *shapes) column(key string) *shape.Built {
	if b := s.columns[key]; b != nil {
		return b
	}
	return new(shape.Built)
}

// append appends [starts] or [starts, target, {key: shape}].
func (s supplement) append(b []byte) []byte {
	if s.shapes == nil {
		return s.starts.Append(mpack.AppendArrayHeader(b, 1))
	}

	b = s.shapes.target.Append(s.starts.Append(mpack.AppendArrayHeader(b, 3)))
	b = mpack.AppendMapHeader(b, len(s.shapes.columns))
	for _, key := range slices.Sorted(maps.Keys(s.shapes.columns)) {
		b = s.shapes.columns[key].Append(mpack.AppendRaw(b, key))
	}
	return b
}

func readSupplement(r *mpack.Reader) (s supplement, err error) {
	d := mpack.Decode(r)
	members := d.Array()
	s.starts = linear.ReadStarts(d)
	if members > 1 {
		s.shapes = &shapes{target: shape.ReadBuilt(d), columns: map[string]*shape.Built{}}
		for n := d.Map(); n > 0 && d.Err() == nil; n-- {
			key := d.String()
			s.shapes.columns[key] = new(shape.ReadBuilt(d))
		}
	}
	if err := d.Err(); err != nil {
		return s, fmt.Errorf("supplement of an adaptive diff: %w", err)
	}
	return s, nil
}

// AppendSupplement implements engine.Supplemented.
func (m *Model) AppendSupplement(b []byte) []byte {
	e := &m.ensemble
	if e.rows() == e.totals.common[rowsAt] {
		return supplement{}.append(b)
	}

	own := &shapes{target: e.target.Unshared(), columns: map[string]*shape.Built{}}
	for i := range e.catalog.columns {
		c := &e.catalog.columns[i]
		if c.numeric < 0 || c.tally == c.common {
			continue
		}
		if built := e.catalog.numeric[c.numeric].Unshared(); built.Known() {
			own.columns[e.catalog.keys[i]] = new(built)
		}
	}
	return supplement{e.linear.Starts(e.rows()), own}.append(b)
}

// PutSupplemented implements engine.Supplemented.
func (m *Model) PutSupplemented(diff, more *mpack.Reader) (ok bool, err error) {
	s, err := readSupplement(more)
	if err != nil {
		return false, err
	}
	return m.put(diff, s.shapes)
}

// AddSupplemented implements engine.SupplementedFold.
func (f *fold) AddSupplemented(diff, more *mpack.Reader) error {
	s, err := readSupplement(more)
	if err != nil {
		return err
	}
	return f.add(diff, s)
}

// AppendSupplement implements engine.SupplementedFold.
func (f *fold) AppendSupplement(b []byte) []byte {
	if f.contributors != 1 {
		return supplement{}.append(b)
	}
	return supplement{shapes: f.shapes}.append(b)
}
