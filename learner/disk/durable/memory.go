package durable

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Writing a checkpoint needs memory for a copy of the model, and so does loading one. The exact size of the copy is
// only known once it has been allocated, which is too late, so an upper estimate is used. If the copy may not fit, the
// checkpoint is skipped: the journal grows, but nothing is lost.

const (
	// maxGrowth is the most bytes by which a checkpoint is expected to grow for each byte by which the journal or the
	// heap has grown.
	maxGrowth = 10
	// childMemoryFactor is how much memory a child process needs for a checkpoint, as a multiple of the model's.
	childMemoryFactor = 3
)

var errNoMemoryForCopy = errors.New("there is no memory for a copy of the model")

// memoryUsage is the memory of the process, in bytes.
type memoryUsage struct {
	// limit is the Go runtime's memory limit, or math.MaxInt64 if there is none.
	limit int64

	// used is the size of the live heap.
	used int64
}

// memoryAtLastGC returns the memory as of the last garbage collection.
func memoryAtLastGC() memoryUsage {
	return memoryUsage{debug.SetMemoryLimit(-1), readRuntimeMetric("/gc/heap/live:bytes")}
}

// measureMemory returns the present memory. If there is a limit, it collects garbage first.
func measureMemory() memoryUsage {
	if memoryAtLastGC().hasLimit() {
		runtime.GC()
	}
	return memoryAtLastGC()
}

func readRuntimeMetric(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

func (m memoryUsage) hasLimit() bool { return m.limit < math.MaxInt64 }

// hasRoomForCheckpoint reports whether a checkpoint of size bytes can be written, and loaded again. Both need temporary
// memory besides the model and its copy.
func (m memoryUsage) hasRoomForCheckpoint(size int64) bool {
	return m.used+size+max(m.used/2, size/4) <= m.limit
}

// hasRoomForChildProcess reports whether there is memory for a child process that writes a checkpoint of size bytes.
// The child builds the whole model again.
func (m memoryUsage) hasRoomForChildProcess(size int64) bool {
	return m.used+childMemoryFactor*max(m.used, size) <= m.limit
}

// estimateNextSize returns an upper estimate of the size of the checkpoint after c. written is the journal's total
// number of bytes, and m the present memory usage.
//
// A checkpoint grows at least as much as the heap does. It can grow more, because it repeats names that the heap stores
// only once. How much more is estimated both from the ratio of c's size to the heap at that time, and from the growth
// of the journal since c.
func (c *checkpointInfo) estimateNextSize(written int64, m memoryUsage) int64 {
	before := cmp.Or(c.heapBytes, c.size, 1)
	grown := float64(max(m.used-before, 0))
	byHeap := grown * max(float64(c.size)/float64(before), 1)
	byJournal := min(c.growthPerJournalByte*float64(written-c.journalBytes), maxGrowth*grown)
	return c.size + int64(max(byHeap, byJournal))
}

// isNextCheckpointNearMemoryLimit reports whether the next checkpoint should be written early, because its estimated
// size is approaching the memory limit. Writing it reveals the true size, which must happen while a copy of the model
// still fits.
func (c *checkpointInfo) isNextCheckpointNearMemoryLimit(written int64, m memoryUsage) bool {
	size := c.estimateNextSize(written, m)
	return m.hasRoomForCheckpoint(size) && size-c.size >= max((m.limit-m.used-c.size)/4, smallModelBytes)
}

// shouldUseChildProcess reports whether a child process should write the checkpoint after c: the model is large, and
// there is enough memory.
func (c *checkpointInfo) shouldUseChildProcess(written int64, m memoryUsage) bool {
	likely := min(c.size+int64(c.growthPerJournalByte*float64(written-c.journalBytes)), m.used)
	return likely > smallModelBytes && m.hasRoomForChildProcess(c.estimateNextSize(written, m))
}

// updateGrowthPerJournalByte sets c.growthPerJournalByte from the difference to last, the previous checkpoint.
func (c *checkpointInfo) updateGrowthPerJournalByte(last *checkpointInfo) {
	c.growthPerJournalByte = last.growthPerJournalByte
	if c.journalBytes > last.journalBytes {
		c.growthPerJournalByte = min(max(float64(c.size-last.size)/float64(c.journalBytes-last.journalBytes), 0), maxGrowth)
	}
}

// nextModelCopyCapacity returns how much memory to reserve for the next copy of the model. If the copy outgrows its
// buffer, it is moved to a larger one, which needs memory for both buffers and keeps the garbage collector waiting.
func (c *checkpointInfo) nextModelCopyCapacity(written int64, m memoryUsage) int64 {
	// Without a memory limit, use the last checkpoint's size. An estimate from the heap could be wrong, because the
	// heap may also contain other models.
	if !m.hasLimit() {
		return c.size + c.size/16
	}
	size := c.estimateNextSize(written, m)
	return max(min(size+size/16, m.limit-m.used), 0)
}

// CheckMemory returns an error if a copy of the model may not fit into the memory.
func (c *checkpointer) CheckMemory() error {
	_, err := c.ensureMemoryForCopy()
	return err
}

// ensureMemoryForCopy measures the memory usage, and returns an error that wraps errNoMemoryForCopy if a copy of the
// model may not fit. Otherwise it releases unused memory to the operating system if necessary, so that the copy does
// not push the process over its limit.
func (c *checkpointer) ensureMemoryForCopy() (memoryUsage, error) {
	m := measureMemory()
	size := c.last.Load().estimateNextSize(c.rec.journal.Stats().Bytes, m)
	if !m.hasRoomForCheckpoint(size) {
		return m, fmt.Errorf("%w, which may need %d MB: %d of %d MB are in use (--memory). Nothing is lost, but the journal grows, and is replayed after a restart",
			errNoMemoryForCopy, size>>20, m.used>>20, m.limit>>20)
	}
	if held := readRuntimeMetric("/memory/classes/total:bytes") - readRuntimeMetric("/memory/classes/heap/released:bytes"); held+size > m.limit {
		debug.FreeOSMemory()
	}
	return m, nil
}
