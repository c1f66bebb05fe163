package predict

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

// Limits of the sample of rows that the model compares with its training data.
const (
	sampleRows  = 256
	sampleBytes = 2 << 20
)

// sample is a reservoir sample of rows, kept in input order (Vitter 1985). The zero value is empty.
type sample struct {
	data   [][]byte
	bytes  int
	seen   uint64
	random rand.PCG // its fixed seed gives a file the same warnings each time
}

func (s *sample) add(datum []byte) {
	s.seen++
	if len(s.data) == sampleRows {
		i := s.random.Uint64() % s.seen
		if i >= sampleRows {
			return
		}
		s.bytes -= len(s.data[i])
		s.data = slices.Delete(s.data, int(i), int(i)+1)
	}

	if s.bytes+len(datum) <= sampleBytes {
		s.data = append(s.data, bytes.Clone(datum))
		s.bytes += len(datum)
	}
}

// sampleRow offers an answered row to the sample. Those without values have a warning of their own.
func (p *prediction) sampleRow(x *examples.Example) {
	if !x.Blank() {
		p.sample.add(x.Datum)
	}
}

// warnOfSkew warns of the columns in which the rows since the last call differ from the training data, once per column.
func (p *prediction) warnOfSkew(ctx context.Context) {
	data := p.sample.data
	p.sample = sample{}
	if !p.known.Kinds || len(data) == 0 {
		return
	}

	skew, err := p.model.Skew(ctx, data)
	if err != nil { // the answers are valid even without the comparison
		p.warn("the rows were not compared with the model's examples: " + err.Error())
		return
	}

	for _, key := range slices.Sorted(maps.Keys(skew)) {
		if !slices.Contains(p.skewed, key) && !p.rows.WarnsOf(key) {
			p.skewed = append(p.skewed, key)
			p.warn(fmt.Sprintf("the answers may be wrong because of the column %q: %s", display.Cut(key, 100), skew[key]))
		}
	}
}
