// Package footprint limits the memory in which calls decode and convert their data. That can be
// fifty times the size of a request, which is all that the RPC server counts.
package footprint

import (
	"cmp"
	"context"
	"fmt"

	"golang.org/x/sync/semaphore"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	// small is the size up to which requests are not examined.
	small = 128 << 10

	// chunk is how many data of a list are decoded at a time.
	chunk = 32
	// perValue and perFeature are the bytes for a decoded value and for a converted one, with the
	// slices that they have outgrown. BenchmarkGoalRequests in integration/bench checks them.
	perValue   = 100
	perFeature = 200
	// maxFeatures is where the converter refuses a datum.
	maxFeatures = 1 << 20
)

// Limit is the memory that all calls together may use. nil has no limit.
type Limit struct {
	size int64
	free *semaphore.Weighted
}

// NewLimit returns a limit of size bytes, or nil if size is 0.
func NewLimit(size int64) *Limit {
	if size == 0 {
		return nil
	}
	return &Limit{size, semaphore.NewWeighted(size)}
}

// Reserve waits until there is memory for a call, whose arguments follow the cluster's name. It
// fails if there never will be. The caller passes the result to Release.
func (l *Limit) Reserve(ctx context.Context, req *rpc.Request, m *service.Method, args mpack.Reader) (int64, error) {
	if l == nil || args.Len() <= small {
		return 0, nil
	}
	need := Estimate(m, args)
	if need > l.size {
		return 0, fmt.Errorf("%w: converting its data may take %s, and may have %s, half of --memory; send fewer or smaller data in a call",
			rpc.ErrTooLarge, budget.Size(need), budget.Size(l.size))
	}
	if l.free.TryAcquire(need) {
		return need, nil
	}
	waited := context.Canceled // stays set if Pause does not call the function
	err := req.Pause(func() { waited = l.free.Acquire(ctx, need) })
	switch {
	case waited != nil:
		return 0, cmp.Or(err, waited)
	case err != nil:
		l.Release(need)
		return 0, err
	}
	return need, nil
}

// Release ends a reservation.
func (l *Limit) Release(n int64) {
	if n > 0 {
		l.free.Release(n)
	}
}

// Estimate returns how much memory a call needs for its data at one time. It ends at the first
// argument of a wrong type, as the call does.
func Estimate(m *service.Method, args mpack.Reader) int64 {
	w := walk{r: args}
	for i := range m.Args {
		if !w.value(m.Args[i].Type) {
			break
		}
	}
	return perValue*w.mostValues + perFeature*min(w.mostFeatures, maxFeatures)
}

// walk reads arguments without keeping them.
type walk struct {
	r mpack.Reader

	data, values             int64 // number of data so far, and of values in the current chunk
	mostValues, mostFeatures int64 // maximum values in a chunk, and features in a datum
}

// value reads a value, and reports whether it has the type.
func (w *walk) value(t *service.Type) bool {
	if t.Kind != service.Datum && t.Kind != service.List && t.Kind != service.Struct {
		return w.r.Skip() == nil
	}
	n, err := w.r.ArrayHeader()
	if err != nil {
		return false
	}
	if t.Kind == service.Datum {
		return w.datum(n)
	}
	fields, ok := t.Fields(), true
	for i := 0; i < n && ok; i++ {
		switch {
		case t.Kind == service.List:
			ok = w.value(t.Elem)
		case i < len(fields):
			ok = w.value(fields[i].Type)
		default:
			ok = w.r.Skip() == nil
		}
	}
	return ok
}

// datum reads the lists of a datum: strings, numbers, binaries, and any surplus.
func (w *walk) datum(lists int) bool {
	if w.data++; w.data%chunk == 1 {
		w.values = 0
	}
	var features int64
	defer func() { w.mostValues, w.mostFeatures = max(w.mostValues, w.values), max(w.mostFeatures, features) }()
	for i := range lists {
		n, err := 1, error(nil)
		if i < 3 {
			n, err = w.r.ArrayHeader()
		}
		for ; n > 0 && err == nil; n-- {
			var text []byte
			if i == 0 {
				_, text, err = w.r.RawPair()
			} else {
				err = w.r.Skip()
			}
			w.values++
			features += 1 + separators(text)
		}
		if err != nil {
			return false
		}
	}
	return true
}

// separators returns the number of places at which a word may begin.
func separators(text []byte) (n int64) {
	for _, b := range text {
		if b <= ' ' || b == ',' || b >= 0xe0 { // the last begins a character of a script that may lack spaces
			n++
		}
	}
	return n
}
