package engines_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	table "github.com/jubatus/jubatus-go/rpc/service"
)

// truthOf decodes the head of an example.
func truthOf(typ string, head []byte) engine.Target {
	r := mpack.NewReader(head)
	if typ == "regression" {
		return engine.Target{Number: must(r.Float64())}
	}
	return engine.Target{Label: must(r.String())}
}

// Typed batches give the same model as single calls, however far ahead they are filled, and although evictions
// renumber the features that were found for them.
func TestTypedBatches(t *testing.T) {
	t.Parallel()
	const batches, size, limit = 40, 100, 512 << 10
	for _, m := range limitedModels {
		for _, ahead := range []int{1, 4} {
			encoded, direct := start(t, m.typ, thirdLinear), start(t, m.typ, thirdLinear)
			encoded.bound(limit)
			direct.bound(limit)

			empty, filled := make(chan engine.Batch, ahead), make(chan engine.Batch, ahead)
			for range ahead {
				empty <- direct.Engine.(engine.BatchLearner).NewBatch()
			}
			var learning sync.WaitGroup
			learning.Go(func() {
				for b := range filled {
					c := engine.Call{Context: t.Context()}
					c.Begin(new(sync.RWMutex), table.Update)
					if err := direct.Engine.(engine.BatchLearner).LearnBatch(&c, b); err != nil || c.Learned != size || len(b.Answers()) != size {
						t.Errorf("%v: %d examples were learned, with %d answers: %v", m, c.Learned, len(b.Answers()), err)
					}
					empty <- b
				}
			})

			r := rand.New(rand.NewPCG(1, 1))
			for i := range batches {
				b := <-empty
				b.Reset()
				for range size {
					head, d := order(r, m.typ, i/10, m.labels)
					if err := errors.Join(trainOne(encoded, head, d), b.Add(truthOf(m.typ, head), d.Append(nil))); err != nil {
						t.Error(err)
					}
				}
				filled <- b
			}
			close(filled)
			learning.Wait()

			if direct.figure("dropped_features") == 0 {
				t.Errorf("%v: nothing was evicted", m)
			}
			if !bytes.Equal(direct.Pack(nil), encoded.Pack(nil)) {
				t.Errorf("%v, %d batches ahead: the models differ", m, ahead)
			}
		}
	}
}
