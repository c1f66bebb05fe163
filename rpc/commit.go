package rpc

import (
	"sync"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file holds back the replies to updates until Options.Commit has made their changes durable.
//
// A commit waits for disks and other machines, and one commit serves any number of calls. So a connection that carries
// several calls at a time commits in the background, and meanwhile executes the calls that will share the next commit.

// maxQueuedBytes limits the size of the calls of a connection that wait for a commit in the background. At this limit,
// the connection stops executing calls until they are answered.
const maxQueuedBytes = 8 << 20

// replyBatch is a series of replies that are written together.
type replyBatch struct {
	replies []byte

	// uncommittedBytes is the size of the params of the calls that need a commit. It stands for the memory that their
	// changes occupy until then. Params are never empty, so it is 0 only if no commit is needed.
	uncommittedBytes int
}

func (b replyBatch) size() int { return len(b.replies) + b.uncommittedBytes }

// commitQueue has the replies of a connection that a background goroutine commits and writes. Only the connection's
// goroutine adds replies, starts that goroutine and waits for it.
type commitQueue struct {
	worker sync.WaitGroup

	mu sync.Mutex

	// next has the replies that the worker has not taken yet.
	next replyBatch

	// size is the size of next and of the worker's batch. It is charged to Options.Memory.
	size int

	// working is set until the worker goroutine finds the batch in the field next empty.
	working bool
}

// queuedBytes returns the size of the calls that have not been answered.
func (q *commitQueue) queuedBytes() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.size
}

// holdReply makes the reply to the current call, which is c.out[start:], wait for a commit.
//
// A proxy sends the calls of many clients on one connection, and tells their replies apart by their ids. So the reply to
// a relayed update leaves c.out, where the replies to queries would have to wait for it.
func (c *conn) holdReply(start int) {
	call := replyBatch{replies: c.out[start:], uncommittedBytes: len(c.req.Params)}
	if c.req.Relayed() && c.mayQueue(call) {
		c.queue(call)
		c.out = c.out[:start]
		return
	}
	c.uncommittedBytes += call.uncommittedBytes
}

// commitOrQueueReplies leaves only replies in c.out that may be written now. It commits them if necessary, or passes
// them to the background.
func (c *conn) commitOrQueueReplies() {
	batch := replyBatch{replies: c.out, uncommittedBytes: c.uncommittedBytes}
	c.uncommittedBytes = 0
	wouldOvertake := !c.req.Relayed() && c.commits.queuedBytes() > 0
	switch {
	case batch.uncommittedBytes == 0 && !wouldOvertake:
	case c.clientPipelines && c.mayQueue(batch):
		c.queue(batch)
		c.out = c.out[:0]
	default:
		c.awaitQueuedReplies()
		c.out = c.commit(batch)
	}
}

// mayQueue reports whether batch may wait in the background. A reply with an attached body may not, because the
// connection's goroutine writes that body.
func (c *conn) mayQueue(batch replyBatch) bool {
	fits := c.commits.queuedBytes()+batch.size() <= maxQueuedBytes && !c.s.opt.Memory.Scarce()
	return fits && c.req.attached == nil
}

// queue copies batch to the replies that the background goroutine writes next. The caller must then call startCommits.
func (c *conn) queue(batch replyBatch) {
	c.s.opt.Memory.Add(batch.size())

	q := &c.commits
	q.mu.Lock()
	defer q.mu.Unlock()
	q.next.replies = append(q.next.replies, batch.replies...)
	q.next.uncommittedBytes += batch.uncommittedBytes
	q.size += batch.size()
}

// startCommits starts the goroutine that answers the queued calls, unless it is running or there are none.
func (c *conn) startCommits() {
	q := &c.commits
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.size > 0 && !q.working {
		q.working = true
		q.worker.Go(c.answerQueuedCalls)
	}
}

// awaitQueuedReplies returns when the queued calls have been answered, and no other goroutine uses the connection for
// them.
func (c *conn) awaitQueuedReplies() {
	c.startCommits()
	c.commits.worker.Wait()
}

// answerQueuedCalls commits and writes the queued replies, until there are no more.
func (c *conn) answerQueuedCalls() {
	for batch := c.commits.take(0); batch.size() > 0; batch = c.commits.take(batch.size()) {
		replies := c.commit(batch)
		c.countBytes(0, uint64(len(replies)))
		c.timer.restartIdleTimeout(c.s.now())
		c.write(replies)
		c.s.opt.Memory.Add(-batch.size())
	}
}

// take returns the worker's next batch. answered is the size of its previous one. If the batch is empty, the worker
// must end.
func (q *commitQueue) take(answered int) replyBatch {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch := q.next
	q.next = replyBatch{}
	q.size -= answered
	q.working = batch.size() > 0
	return batch
}

// commit makes the changes of the calls in batch durable, and returns their replies. If it fails, all of them become
// errors.
func (c *conn) commit(batch replyBatch) (replies []byte) {
	if batch.uncommittedBytes == 0 {
		return batch.replies
	}
	err := c.s.opt.Commit()
	if err == nil {
		return batch.replies
	}

	c.s.log.Error("calls fail that have been executed: "+err.Error(), "peer", c.nc.RemoteAddr())
	failed, ok := replaceRepliesWithError(batch.replies, err)
	if !ok {
		c.abort()
	}
	return failed
}

// replaceRepliesWithError turns each encoded reply in replies into an error reply with err and the same id. ok is false
// if the last reply is incomplete, because its body is sent separately (see Request.Attach).
func replaceRepliesWithError(replies []byte, err error) (failed []byte, ok bool) {
	for r := mpack.NewReader(replies); r.Len() > 0; {
		var id uint32
		d := mpack.Decode(&r)
		d.Tuple(nil, &id, nil, nil)
		if d.Err() != nil {
			return nil, false
		}
		failed = appendError(appendResponseHeader(failed, id), err)
	}
	return failed, true
}
