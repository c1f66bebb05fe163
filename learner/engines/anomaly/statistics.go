package anomaly

import (
	"errors"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Errors of rows without statistics.
var (
	errUnknown = errors.New("specified row does not exist")
	errRemoved = errors.New("specified row is recently removed")
)

// statistics stores the statistics of rows, which servers share. It implements
// lof.Statistics.
type statistics struct {
	*shared.Table[pair]

	unlearner unlearner.Unlearner // receives the rows that a MIX adds and removes; may be nil
	gone      func(id []byte)     // called for rows that a MIX removes
	putting   bool                // true during Put
}

// pair is the k-distance and the local reachability density of a row.
type pair struct{ kdist, lrd float64 }

// removedKDist marks a row that was removed, so that a MIX removes it
// everywhere.
const removedKDist = -1

func (p pair) removed() bool { return p.kdist < 0 }

// pairs defines how to merge and encode pairs, as [kdist, lrd].
var pairs = shared.Kind[pair]{
	Merge: func(_, later pair) pair { return later },
	// Use the first server's statistics of a row, unless any server has removed it.
	Fold: func(first, next pair) pair {
		if next.removed() {
			first.kdist = removedKDist
		}
		return first
	},
	Append: func(b []byte, p pair) []byte {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendFloat64(b, p.kdist)
		return mpack.AppendFloat64(b, p.lrd)
	},
	Read: func(d *mpack.Decoder) (p pair) {
		d.Tuple(&p.kdist, &p.lrd)
		return p
	},
}

func newStatistics() *statistics {
	s := &statistics{Table: shared.New(pairs), gone: func([]byte) {}}
	s.Accept = s.accept
	return s
}

// current returns the statistics of a row.
func (s *statistics) current(row int) (pair, error) {
	if row < 0 {
		return pair{}, errUnknown
	}
	p, ok := s.Value(row)
	switch {
	case !ok:
		return pair{}, errUnknown
	case p.removed():
		return pair{}, errRemoved
	}
	return p, nil
}

// KDist implements lof.Statistics.
func (s *statistics) KDist(row int) (float64, bool) {
	p, err := s.current(row)
	return p.kdist, err == nil
}

// LRD implements lof.Statistics.
func (s *statistics) LRD(row int) (float64, bool) {
	p, err := s.current(row)
	return p.lrd, err == nil
}

// SetKDist implements lof.Statistics.
func (s *statistics) SetKDist(row int, kdist float64) {
	p, _ := s.current(row)
	*s.Own(row) = pair{kdist, p.lrd}
}

// SetLRD implements lof.Statistics.
func (s *statistics) SetLRD(row int, lrd float64) {
	p, _ := s.current(row)
	*s.Own(row) = pair{p.kdist, lrd}
}

// remove marks a row as removed.
func (s *statistics) remove(id []byte) { s.Own(s.Row(id)).kdist = removedKDist }

func (s *statistics) status(set func(key, value string)) {
	common, diff := s.Len()
	set("num_id_master", strconv.Itoa(common))
	set("num_id_diff", strconv.Itoa(diff))
}

// pack appends {id: [kdist, lrd]} of the common parts and of the diff.
func (s *statistics) pack(b []byte) []byte { return s.AppendDiff(s.AppendCommon(b)) }

// unpack reads what pack wrote and returns a function that replaces the
// statistics.
func (s *statistics) unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh := shared.New(pairs)
	d := mpack.Decode(r)
	fresh.ReadCommon(d)
	fresh.ReadDiff(d, from)
	return func() { s.Replace(fresh) }, d.Err()
}

// Put implements engine.Mixable.
func (s *statistics) Put(r *mpack.Reader) (ok bool, err error) {
	s.putting = true
	defer func() { s.putting = false }()
	return s.Table.Put(r)
}

// accept reports whether to store the statistics of a row that result from a
// MIX. A row that was removed stays if its statistics have been computed again
// since.
func (s *statistics) accept(id []byte, p pair) bool {
	if !p.removed() {
		return s.unlearner == nil || s.unlearner.CanTouch(id) && s.unlearner.Touch(id)
	}
	if row := s.Find(id); row >= 0 {
		if p, ok := s.DiffOf(row); ok && !p.removed() {
			return false
		}
		s.Remove(row)
	}
	if s.unlearner != nil {
		s.unlearner.Remove(id)
	}
	s.gone(id)
	return false
}
