package clustering

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/online"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements vectors.Model.
func (m *streams) Mixables() []engine.Mixable { return []engine.Mixable{m} }

// Version implements engine.Mixable. It is the clock of the common stream.
func (m *streams) Version() uint64 { return m.common.Sample().Clock() }

// Diff implements engine.Mixable.
func (m *streams) Diff(b []byte) []byte {
	m.sent.Store(m.unmixed.Clock())
	return news{m.Version(), slices.Collect(m.unmixed.Points)}.append(b)
}

// Requeue implements engine.Requeuer.
func (m *streams) Requeue() { m.sent.Store(0) }

// Put implements engine.Mixable.
func (m *streams) Put(r *mpack.Reader) (ok bool, err error) {
	return m.put(r, m.common.AddAndReviseEarly)
}

// AppendSupplement implements engine.Supplemented. The supplement is nil, and only says that this server revises its
// clusters as online.Stream.Add does.
func (m *streams) AppendSupplement(b []byte) []byte { return mpack.AppendNil(b) }

// PutSupplemented implements engine.Supplemented.
func (m *streams) PutSupplemented(r, _ *mpack.Reader) (ok bool, err error) {
	return m.put(r, m.common.Add)
}

// put applies a result, and passes each of its points to add.
func (m *streams) put(r *mpack.Reader, add func(*online.Point)) (ok bool, err error) {
	mixed, err := readNews(r)
	if err != nil || mixed.version != m.Version() {
		return false, err
	}
	for _, p := range mixed.points {
		add(p)
	}
	m.unmixed.DropBefore(m.sent.Load())
	m.set(part{m.common, m.unmixed}, nil)
	return true, nil
}

// NewFold implements engine.Mixable.
func (m *streams) NewFold() engine.Fold { return new(newsFold) }

// news is a diff: the points that follow a version of the common stream.
type news struct {
	version uint64
	points  []*online.Point
}

// append appends [version, [point…]].
func (n news) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), n.version), len(n.points))
	for _, p := range n.points {
		b = p.Append(b)
	}
	return b
}

func readNews(r *mpack.Reader) (news, error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	n := news{d.Uint64(), mpack.List(d, online.ReadPoint)}
	if err := d.Err(); err != nil {
		return news{}, fmt.Errorf("clustering diff: %w", err)
	}
	return n, nil
}

// newsFold interleaves the diffs with the newest version, so that no server's points count as more
// recent than another's.
type newsFold struct {
	version uint64
	points  []timed
}

// timed is a point with its position in its diff, from 0 to 1.
type timed struct {
	*online.Point
	position float64
}

func (f *newsFold) Add(diff *mpack.Reader) error {
	n, err := readNews(diff)
	if err != nil || n.version < f.version {
		return err
	}
	if n.version > f.version {
		*f = newsFold{version: n.version}
	}
	for i, p := range n.points {
		f.points = append(f.points, timed{p, float64(i+1) / float64(len(n.points))})
	}
	return nil
}

func (f *newsFold) AddSupplemented(diff, _ *mpack.Reader) error { return f.Add(diff) }

func (f *newsFold) AppendSupplement(b []byte) []byte { return mpack.AppendNil(b) }

func (f *newsFold) Append(b []byte) []byte {
	slices.SortStableFunc(f.points, func(a, b timed) int { return cmp.Compare(a.position, b.position) })
	all := news{version: f.version}
	for _, p := range f.points {
		all.points = append(all.points, p.Point)
	}
	return all.append(b)
}
