package recommender

import (
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
)

// matrix has the ratings of all users. The exported methods are as in points.Column.
type matrix interface {
	// appendRow appends a user's ratings. Behind an interface, an iterator would allocate for each row.
	appendRow(dst []value, row int) []value
	Overlapping(dst []topk.Match, v *fv.Vector) []topk.Match

	Features() int
	Feature(name []byte) (uint32, bool)
	Name(item uint32) string
	Frequency(item uint32) int
}

// value is an element of a matrix's row.
type value struct {
	item   uint32
	rating float64
}

type timedMatrix struct{ *timeline.Timeline }

func (m timedMatrix) appendRow(dst []value, row int) []value {
	for item, rating := range m.Values(row) {
		dst = append(dst, value{item, rating})
	}
	return dst
}

type untimedMatrix struct{ *points.Column }

func (m untimedMatrix) appendRow(dst []value, row int) []value {
	for item, rating := range m.Values(row) {
		dst = append(dst, value{item, rating})
	}
	return dst
}
