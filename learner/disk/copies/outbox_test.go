package copies

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// pair is a server with an outbox, and its only holder. It implements Holders and Journal.
type pair struct {
	*Outbox
	holder *holder
	delay  time.Duration // of the holder's answers
	paused func()        // is called instead of waiting for calls

	mu      sync.Mutex
	records [][]byte // the journal, from number 1
	batches []string // the numbers in the batches that were sent
	largest int
}

func withPair(t *testing.T, delay time.Duration, f func(t *testing.T, p *pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{holder: openHolder(t, t.TempDir()), delay: delay}
		p.Outbox = NewOutbox(p, p, slog.New(slog.DiscardHandler))
		defer wait.Go(t.Context(), p.Run)()
		f(t, p)
	})
}

func (p *pair) Origin() Origin { return origin }

func (p *pair) Exist() bool { return true }

func (p *pair) Send(ctx context.Context, transfer func(context.Context, string) error) error {
	return transfer(ctx, "holder")
}

func (p *pair) Hold(ctx context.Context, _ string, b Batch) (uint64, error) {
	p.mu.Lock()
	p.batches = append(p.batches, fmt.Sprint(b.After, "-", b.Last))
	p.largest = max(p.largest, len(b.records))
	p.mu.Unlock()

	if !wait.Sleep(ctx, p.delay) {
		return 0, ctx.Err()
	}
	return p.holder.Hold(b, p.holder.version)
}

func (p *pair) Pause(context.Context) func() {
	p.paused()
	return func() {}
}

func (p *pair) ReadUpdates(after, last uint64, do func(uint64, []byte) error) error {
	p.mu.Lock()
	records := p.records
	p.mu.Unlock()

	for n := after + 1; n <= last; n++ {
		if err := do(n, records[n-1]); err != nil {
			return err
		}
	}
	return nil
}

func (p *pair) update(record []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.records = append(p.records, record)
	p.Add(origin, uint64(len(p.records)), record)
}

func (p *pair) commit() {
	if err := p.Await(p.Flush()); err != nil {
		p.holder.t.Error(err)
	}
}

func (p *pair) expectBatches(want string) {
	p.holder.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if got := fmt.Sprint(p.batches); got != want {
		p.holder.t.Errorf("the batches are %s, want %s", got, want)
	}
}

func TestCallsShareABatch(t *testing.T) {
	withPair(t, time.Millisecond, func(t *testing.T, p *pair) {
		var calls sync.WaitGroup
		for range 10 {
			p.update([]byte("x"))
			calls.Go(p.commit)
			synctest.Wait()
		}
		calls.Wait()
		p.holder.expect(modelWith(8), "[x x]")

		time.Sleep(time.Hour) // an idle outbox sends nothing
		p.commit()
		p.expectBatches("[0-1 1-10]")
	})
}

func TestNoBatchDividesACallThatBelongsTogether(t *testing.T) {
	withPair(t, time.Millisecond, func(_ *testing.T, p *pair) {
		end := p.KeepTogether()
		p.update([]byte("examples"))
		p.paused = func() {
			p.update([]byte("positions"))
			end()
		}

		p.update([]byte("of another call"))
		p.commit()
		p.expectBatches("[0-3]")
	})
}

func TestUpdatesBeyondTheMemoryComeFromTheJournal(t *testing.T) {
	withPair(t, time.Millisecond, func(t *testing.T, p *pair) {
		const updates = 2 + maxPending/fullBatch
		p.update([]byte("first"))
		p.Flush()
		synctest.Wait()

		record := make([]byte, fullBatch)
		for range updates {
			p.update(record)
		}
		p.commit()
		if has := p.holder.Reach(modelWith(0))[run]; has != 1+updates || p.largest > 2*fullBatch {
			t.Errorf("the holder has %d of %d updates, and the largest batch had %d bytes", has, 1+updates, p.largest)
		}
	})
}
