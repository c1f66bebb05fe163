package outliergroup

import (
	"bytes"
	"iter"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The limits of a sample.
const (
	maxRows  = 100_000
	maxBytes = 8 << 20
)

// Sample is the first rows of a table.
type Sample struct {
	data  [][]byte // the encoded data of the rows
	bytes int
}

// Add adds the next rows, as far as there is room.
func (s *Sample) Add(batch []examples.Example) {
	for i := range batch {
		if len(s.data) >= maxRows || s.bytes >= maxBytes {
			return
		}
		s.data = append(s.data, bytes.Clone(batch[i].Datum))
		s.bytes += len(batch[i].Datum)
	}
}

// gaps returns the usual ranges of those columns of numbers that have a group, by name.
func (s *Sample) gaps(columns []examples.Column) map[string]usualRange {
	numbers := map[string]*[]float64{}
	for _, c := range columns {
		if c.Use == examples.AsNumber {
			numbers[c.Name] = new([]float64)
		}
	}
	for _, d := range s.decoded() {
		for _, n := range d.Nums {
			if list := numbers[string(n.Key)]; list != nil {
				*list = append(*list, n.Value)
			}
		}
	}

	gaps := map[string]usualRange{}
	for name, list := range numbers {
		if usual, found := findGap(*list); found {
			gaps[name] = usual
		}
	}
	return gaps
}

// members returns the indexes of the rows with a number outside its usual range.
func (s *Sample) members(gaps map[string]usualRange) map[int]bool {
	members := map[int]bool{}
	for i, d := range s.decoded() {
		for _, n := range d.Nums {
			if usual, has := gaps[string(n.Key)]; has && usual.excludes(n.Value) {
				members[i] = true
			}
		}
	}
	return members
}

// decoded yields the rows with their indexes. Each is only valid until the next one.
func (s *Sample) decoded() iter.Seq2[int, *datum.Datum] {
	return func(yield func(int, *datum.Datum) bool) {
		var d datum.Datum
		for i, encoded := range s.data {
			r := mpack.NewReader(encoded)
			_ = d.Decode(&r) // cannot fail, because a converter has encoded the datum
			if !yield(i, &d) {
				return
			}
		}
	}
}
