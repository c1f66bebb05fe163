package trial

import (
	"math"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Example is an encoded element of the list argument of train.
type Example struct{ Head, Datum []byte }

// Sample returns the examples of an encoded list that the request selects, in the order in which to answer them. Every
// prefix of the result is a random sample. It returns none if the list is malformed.
func (r Request) Sample(list mpack.Reader) []Example {
	d := mpack.Decode(&list)
	n := d.Array()
	strata := min(n, MaxExamples)
	if r.Limit == 0 || strata == 0 {
		return nil
	}
	random := rand.New(rand.NewPCG(r.Seed, math.MaxUint64))
	sample := make([]Example, strata)
	next := 0
	for i := range sample {
		from, to := i*n/strata, (i+1)*n/strata
		for chosen := from + random.IntN(to-from); next < chosen && d.Err() == nil; next++ {
			d.Skip()
		}
		d.ArrayOf(2)
		sample[i] = Example{Head: mpack.Read(d, (*mpack.Reader).Object), Datum: mpack.Read(d, (*mpack.Reader).Object)}
		next++
	}
	if d.Err() != nil {
		return nil
	}
	random.Shuffle(strata, func(i, j int) { sample[i], sample[j] = sample[j], sample[i] })
	return sample[:min(strata, int(r.Limit))]
}
