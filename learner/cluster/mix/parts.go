package mix

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A message has at most 1 GiB and must arrive within --interconnect_timeout, but diffs and models
// may be larger and take longer. Servers of this implementation therefore call the methods for MIX
// through two others:
//
//	put_part(call, method, size, offset, part)  returns nil or [size, part]
//	get_part(call, maximum)                     returns nil or [size, part]
//
// The caller chooses a random number for call, and sends the parts of the argument in order. The
// method starts after the last one, whose answer has the size of the result and its first part.
// get_part returns the others. Both return nil while the method is working, and the caller then
// continues with get_part. Payloads are not wrapped in a raw, unlike those of the original's methods:
//
//	method             argument                                     result
//	get_diff           "compact"                                    nil, changes.Diff, diff
//	put_diff           diff, [included server…], changes.Result     nothing
//	get_model          "compact"                                    nil, changes.ModelVersion, model
//	get_checkpoint     nothing                                      model
//	get_previous       epoch                                        model
//	stage_backup       marker, model file                           nothing
//	load_model         changes.ModelVersion, model file             changes.ModelVersion
//	get_pull_argument  nothing                                      argument of pull
//	pull               argument of pull                             rows
//	push               rows                                         nothing
//
// "compact" is these seven bytes, not a MessagePack object; see compress.go. Without it, results have
// only their last element. The calls of a commit follow the changes.Result, as
// [[method, number of arguments, raw arguments, raw]…]. The trailer of package positions follows these calls, and the
// diff of get_diff. A server without put_part gets the original's methods, whose payloads cannot exceed 4 GiB.

const (
	// partSize is the size of the parts in which payloads are sent. It keeps a message with one part below 1 MiB,
	// because connections reuse buffers of that size. Transfers are twice as fast as with parts of 2 MiB
	// (BenchmarkTransfer).
	partSize = 1<<20 - 1<<10
	// maxCopiedPartBytes is the size up to which copying a part into the reply is cheaper than attaching it.
	maxCopiedPartBytes = 64 << 10
	// maxTransfers limits how many chunked calls a server serves at a time. Calls that fit into one chunk do not count.
	maxTransfers = 64
	// transferExpiry is how long a server waits for the next request of a transfer.
	transferExpiry = 30 * time.Second
	// maxTransferPause is the longest time that a caller lets pass between two requests of a transfer.
	maxTransferPause = 3 * time.Second
	// keepaliveInterval is how often a server answers a waiting caller that the method is still running.
	keepaliveInterval = 500 * time.Millisecond
)

// payload is the result of a method that another server has called. release, unless it is nil, must be called once when
// bytes is no longer needed.
type payload struct {
	bytes   []byte
	release func()

	// mapped is set if bytes is a mapped file, which cannot even be read after release.
	mapped bool
}

// chunkedMethod is a method whose argument and result are transferred in chunks, so that they can have any size.
type chunkedMethod struct {
	// do executes the method. It calls working once it has locked the model and no longer waits for other servers. From
	// then on, the caller's timeout no longer applies.
	do func(argument []byte, working func()) (payload, error)
	// mayRunLong is set if a call may take longer than the timeout of a request, for example because an earlier call
	// was slow. The method then runs in a goroutine of its own. Other calls avoid the extra goroutine, because it makes
	// a MIX with small diffs a tenth more expensive (BenchmarkRound).
	mayRunLong atomic.Bool
}

// chunkedTransfers makes and answers chunked calls. Their argument and result are split over several messages, so that
// they can have any size.
type chunkedTransfers struct {
	services map[string]*chunkedMethod

	// partSize is the size of a part, and expiry how long a transfer waits for its next request. Tests change both.
	partSize    int
	expiry      time.Duration
	callWatcher member.Watcher

	mu sync.Mutex

	// open has the transfers that wait for their next request, by the caller's id.
	open map[uint64]*chunkedTransfer

	// expiryTimer removes the open transfers that have waited for too long.
	expiryTimer *time.Timer
	closed      bool

	// wg tracks the methods that run in the background.
	wg sync.WaitGroup
}

// chunkedTransfer is the state of one call whose data are transferred in chunks. While a request of the call is being
// served, that request's handler owns it. Between requests, it is stored in chunkedTransfers.open.
type chunkedTransfer struct {
	argument partBuffer

	// modelLocked is closed when the method has locked the model, and done is closed when it has returned. Both are nil
	// until the whole argument has arrived.
	modelLocked, done chan struct{}
	result            payload

	// unsentResult is the part of the result that has not been sent yet.
	unsentResult  []byte
	err, panicked error

	// lastRequest is when the latest request was answered.
	lastRequest time.Time
}

var (
	errPartsMismatch    = errors.New("the parts of a payload do not fit together")
	errTransferExpired  = errors.New("the transfer has expired")
	errTooManyTransfers = errors.New("too many transfers at a time")
)

func newChunkedTransfers() *chunkedTransfers {
	return &chunkedTransfers{partSize: partSize, expiry: transferExpiry, open: map[uint64]*chunkedTransfer{}}
}

// registerChunkedMethods registers the methods put_part and get_part with s. Through these two, other servers can then
// call the methods in services. s may already be running, so everything that those methods use must be ready.
func (t *chunkedTransfers) registerChunkedMethods(s *rpc.Server, services map[string]*chunkedMethod) {
	t.services = services
	s.HandleUnbounded("put_part", t.putPart)
	s.HandleUnbounded("get_part", t.getPart)
}

// close ends all transfers, and waits for running methods. Afterwards, calls whose argument and result each fit into
// one part are still answered.
func (t *chunkedTransfers) close() {
	t.mu.Lock()
	t.closed = true
	open := t.open
	t.open = nil
	if t.expiryTimer != nil {
		t.expiryTimer.Stop()
	}
	t.mu.Unlock()
	t.wg.Wait()
	for _, x := range open {
		x.release()
	}
}

// putPart handles the method put_part, which delivers the next part of a call's argument. After the last part, it
// starts the call, and answers with the first part of the result, or with nil if the call is still running.
func (t *chunkedTransfers) putPart(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args, _, err := readArguments(req, 5)
	if err != nil {
		return nil, err
	}
	d := mpack.Decode(&args)
	id, method, size, offset, part := d.Uint64(), d.Raw(), d.Uint64(), d.Uint64(), d.Raw()
	if err := d.Err(); err != nil {
		return nil, err
	}
	s := t.services[string(method)]
	if s == nil {
		return nil, rpc.ErrMethodNotFound
	}
	x := &chunkedTransfer{argument: partBuffer{size: size}}
	if offset > 0 {
		if x = t.takeOpenTransfer(id); x == nil {
			return nil, errTransferExpired
		}
	}
	if offset != uint64(len(x.argument.bytes)) || size != x.argument.size || x.done != nil {
		x.release()
		return nil, errPartsMismatch
	}
	if err := x.argument.add(part); err != nil {
		return nil, err
	}
	if !x.argument.isComplete() {
		return mpack.AppendNil(out), t.storeOpenTransfer(id, x)
	}
	t.dispatchTransferredCall(x, s)
	return t.appendNextPart(req, id, x, uint64(t.partSize), out)
}

// getPart handles the method get_part, which returns the next part of a call's result, up to the size that the caller
// requests. A request for 0 bytes only keeps the transfer from expiring.
func (t *chunkedTransfers) getPart(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	args, _, err := readArguments(req, 2)
	if err != nil {
		return nil, err
	}
	d := mpack.Decode(&args)
	id, size := d.Uint64(), d.Uint64()
	if err := d.Err(); err != nil {
		return nil, err
	}
	x := t.takeOpenTransfer(id)
	switch {
	case x == nil:
		return nil, errTransferExpired
	case x.done == nil:
		return nil, errPartsMismatch
	}
	return t.appendNextPart(req, id, x, size, out)
}

// dispatchTransferredCall runs the method s for x, whose argument is complete. A method that may take long runs in the
// background.
func (t *chunkedTransfers) dispatchTransferredCall(x *chunkedTransfer, s *chunkedMethod) {
	x.modelLocked, x.done = make(chan struct{}), make(chan struct{})
	long := s.mayRunLong.Load() || len(x.argument.bytes) > t.partSize
	run := func() {
		defer close(x.done)
		defer recoverAsError(&x.panicked)
		began := time.Now()
		x.result, x.err = s.do(x.argument.bytes, sync.OnceFunc(func() { close(x.modelLocked) }))
		x.unsentResult, x.argument = x.result.bytes, partBuffer{}
		if time.Since(began) > keepaliveInterval {
			s.mayRunLong.Store(true)
		}
	}
	if !long || !t.tryRunInBackground(run) {
		run()
	}
}

// tryRunInBackground calls run in a goroutine for which close waits. It returns false instead if close has been called.
func (t *chunkedTransfers) tryRunInBackground(run func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.wg.Go(run)
	}
	return !t.closed
}

// appendNextPart appends the answer to req to out: [size of the whole result, part], with a part of at most size bytes,
// or nil if the method is still working. It keeps x open under id if more is to come.
func (t *chunkedTransfers) appendNextPart(req *rpc.Request, id uint64, x *chunkedTransfer, size uint64, out []byte) ([]byte, error) {
	if x.isRunning() {
		select {
		case <-x.modelLocked:
			select {
			case <-x.done:
			case <-time.After(keepaliveInterval):
				return mpack.AppendNil(out), t.storeOpenTransfer(id, x)
			}
		case <-x.done:
		}
	}
	switch {
	case x.panicked != nil:
		panic(x.panicked)
	case x.err != nil:
		return nil, x.err
	}
	part := x.unsentResult[:min(uint64(len(x.unsentResult)), uint64(t.partSize), size)]
	x.unsentResult = x.unsentResult[len(part):]
	// Copy the part, because the transfer may expire and unmap the file while the part is being sent.
	if x.result.mapped {
		part = slices.Clone(part)
	}
	out = mpack.AppendUint(mpack.AppendArrayHeader(out, 2), uint64(len(x.result.bytes)))
	sent := func() {}
	if len(x.unsentResult) == 0 {
		sent = x.release
	} else if err := t.storeOpenTransfer(id, x); err != nil {
		return nil, err
	}
	if len(part) <= maxCopiedPartBytes {
		defer sent()
		return mpack.AppendRaw(out, part), nil
	}
	req.Attach(part, sent)
	return mpack.AppendRawHeader(out, len(part)), nil
}

// takeOpenTransfer removes the transfer id from the open ones, and returns it. It returns nil if there is none.
func (t *chunkedTransfers) takeOpenTransfer(id uint64) *chunkedTransfer {
	t.mu.Lock()
	defer t.mu.Unlock()
	x := t.open[id]
	delete(t.open, id)
	return x
}

// storeOpenTransfer stores x under id until its next request. If there are too many transfers, it releases x and fails.
func (t *chunkedTransfers) storeOpenTransfer(id uint64, x *chunkedTransfer) error {
	t.mu.Lock()
	if t.closed || t.open[id] != nil || len(t.open) >= maxTransfers {
		t.mu.Unlock()
		x.release()
		return errTooManyTransfers
	}
	defer t.mu.Unlock()
	x.lastRequest = time.Now()
	t.open[id] = x
	if t.expiryTimer == nil {
		t.expiryTimer = time.AfterFunc(t.expiry, t.removeExpiredTransfers)
	}
	return nil
}

// removeExpiredTransfers removes transfers that have waited for too long, unless they are still running.
func (t *chunkedTransfers) removeExpiredTransfers() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, x := range t.open {
		if time.Since(x.lastRequest) >= t.expiry && !x.isRunning() {
			delete(t.open, id)
			x.release()
		}
	}
	t.expiryTimer = nil
	if len(t.open) > 0 {
		t.expiryTimer = time.AfterFunc(t.expiry/4, t.removeExpiredTransfers)
	}
}

func (x *chunkedTransfer) isRunning() bool {
	return x.done != nil && !wait.Closed(x.done)
}

// release frees the result of x. It waits for the method if that is still running.
func (x *chunkedTransfer) release() {
	if x.done == nil {
		return
	}
	<-x.done
	if x.result.release != nil {
		x.result.release()
	}
}

// partBuffer is a payload that arrives in parts.
type partBuffer struct {
	// size is the total size that the sender has announced.
	size  uint64
	bytes []byte
}

func (b *partBuffer) isComplete() bool { return uint64(len(b.bytes)) == b.size }

// add appends part. The size that the sender has announced may be wrong, so add allocates at most 16 times as many
// bytes as have arrived. For the first part, it allocates only the size of that part.
func (b *partBuffer) add(part []byte) error {
	n := uint64(len(b.bytes) + len(part))
	switch {
	case n > b.size:
		return errPartsMismatch
	case b.bytes == nil:
		b.bytes = make([]byte, 0, n)
	case n > uint64(cap(b.bytes)):
		b.bytes = append(make([]byte, 0, min(b.size, 16*n)), b.bytes...)
	}
	b.bytes = append(b.bytes, part...)
	return nil
}

// call calls method on the server at addr, and transfers the argument and the result in chunks, so that they can have any
// size.
//
// If turn is not nil, call fetches only the first chunk of the result until turn is closed. That lets a master receive
// one large diff at a time. Servers of the original Jubatus and of the first release return rpc.ErrMethodNotFound.
func (t *chunkedTransfers) call(ctx context.Context, pool *rpc.Pool, addr, method string, argument []byte, turn <-chan struct{}) ([]byte, error) {
	return t.callWatcher.Call(ctx, addr, func(ctx context.Context) ([]byte, error) {
		return t.exchangeParts(ctx, pool, addr, method, argument, turn)
	})
}

func (t *chunkedTransfers) exchangeParts(ctx context.Context, pool *rpc.Pool, addr, method string, argument []byte, turn <-chan struct{}) ([]byte, error) {
	id := rand.Uint64()
	var reply []byte
	for offset, end := 0, -1; end < len(argument); offset = end {
		end = min(offset+t.partSize, len(argument))
		params := mpack.AppendUint(mpack.AppendArrayHeader(nil, 5), id)
		params = mpack.AppendRaw(params, method)
		params = mpack.AppendUint(mpack.AppendUint(params, uint64(len(argument))), uint64(offset))
		params = mpack.AppendRawHeader(params, end-offset)
		var err error
		if reply, err = pool.CallBody(ctx, addr, 0, "put_part", params, argument[offset:end]); err != nil {
			return nil, err
		}
	}
	var result *partBuffer
	for {
		if r := mpack.NewReader(reply); !r.SkipNil() {
			d := mpack.Decode(&r)
			d.ArrayOf(2)
			size, part := d.Uint64(), d.Raw()
			if err := d.Err(); err != nil {
				return nil, err
			}
			if result == nil && uint64(len(part)) <= size {
				// The first part needs no copy, because nothing else uses the reply.
				result = &partBuffer{size, slices.Clip(part)}
			} else if result == nil {
				return nil, errPartsMismatch
			} else if err := result.add(part); err != nil {
				return nil, err
			}
			if result.isComplete() {
				return result.bytes, nil
			}
		}
		size := t.partSize
		if turn != nil {
			select {
			case <-turn:
			case <-time.After(maxTransferPause):
				size = 0
			case <-ctx.Done():
			}
		}
		params := mpack.AppendUint(mpack.AppendUint(mpack.AppendArrayHeader(nil, 2), id), uint64(size))
		var err error
		if reply, err = pool.Call(ctx, addr, 0, "get_part", params); err != nil {
			return nil, err
		}
	}
}

// fetchVersionedDiffOrModel calls method, which is get_diff or get_model, and returns the payload together with its version.
// Until turn is closed, it fetches only the first part. If the server does not support chunked calls, it uses the original
// Jubatus's method, and passes the reply to parse.
func (t *chunkedTransfers) fetchVersionedDiffOrModel(ctx context.Context, pool *rpc.Pool, addr, method string, turn <-chan struct{}, parse func([]byte) ([]byte, error)) ([]byte, error) {
	b, err := t.call(ctx, pool, addr, method, compactDiff, turn)
	if !errors.Is(err, rpc.ErrMethodNotFound) {
		return b, err
	}
	if turn != nil && !wait.For(ctx, turn) {
		return nil, ctx.Err()
	}
	reply, err := pool.Call(ctx, addr, 0, method, unusedArgument)
	if err != nil {
		return nil, err
	}
	// The chunked call may have failed only because the server was still starting. A server registers the chunked methods
	// before the original Jubatus's method that it has just answered, so it would have them by now. Retry the chunked
	// call, because only that returns the version of the payload. Without the version, the server's changes would be
	// missing from the version vector, and would count twice when the server replays them.
	if b, err = t.call(ctx, pool, addr, method, compactDiff, nil); !errors.Is(err, rpc.ErrMethodNotFound) {
		return b, err
	}
	return parse(reply)
}
