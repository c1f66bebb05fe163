package examples

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// Limits of a batch: rows that are sent together.
const (
	MaxBatch      = 500
	MaxBatchBytes = 1 << 20
)

// Flow says how the rows of a table go to a model.
type Flow struct {
	Batch    int  // the most rows in a task
	Tasks    int  // how many tasks may be unfinished
	Bytes    int  // unless 0, no row is read while the rows of unfinished tasks take this much memory
	Ordered  bool // whether a task's call begins only when the previous one has succeeded
	AnyOrder bool // whether the model ignores the order of a datum's keys
	Values   bool // whether examples keep the values of their rows, unless these are plain
}

// Task is the work for a batch.
type Task struct {
	// Call runs in a goroutine of its own, so it must not use the converter.
	Call func() error
	// Finish gets the result of Call. The tasks finish in their order, in the goroutine of Process.
	Finish func(error) error
}

// Process makes a task for each batch of rows, with or without a label, and reads the next rows while the calls run. If
// a row has not arrived yet, it finishes all tasks before it waits. A batch is valid until its task has finished.
// After an error, no further task is finished.
func (c *Converter) Process(f Flow, begin func([]Example) (Task, error)) error {
	return c.process(f, begin, func(b *batch, row dataset.Row) error { return b.addConverted(c, row, f) })
}

// ProcessIDs is like Process for a model that only needs an id from each row. The examples have no data.
func (c *Converter) ProcessIDs(f Flow, id func(dataset.Row) string, begin func([]Example) (Task, error)) error {
	return c.process(f, begin, func(b *batch, row dataset.Row) error {
		b.add(Example{Row: row, ID: id(row)}, f)
		return nil
	})
}

func (c *Converter) process(f Flow, begin func([]Example) (Task, error), add func(*batch, dataset.Row) error) error {
	q := queue{Flow: f, begin: begin, next: &batch{}}
	defer q.wait()
	for row, err := range c.All {
		if err == nil {
			err = add(q.next, row)
		}
		if err != nil {
			return cmp.Or(q.flush(0), err)
		}
		switch {
		case c.Waits():
			err = q.flush(0)
		case len(q.next.examples) >= f.Batch || q.next.bytes >= MaxBatchBytes:
			err = q.flush(f.Tasks)
		}
		if err != nil {
			return err
		}
	}
	return q.flush(0)
}

// batch holds examples and their memory, which is reused.
type batch struct {
	examples []Example
	data     []byte
	values   []dataset.Value
	bytes    int // the size of the data, and with Flow.Bytes also of the rows
}

// addConverted appends the example in a row, unless it has an error.
func (b *batch) addConverted(c *Converter, row dataset.Row, f Flow) error {
	x := Example{Row: row}
	c.Encode(&x)
	if x.Err != nil {
		return x.Err
	}
	start := len(b.data)
	if f.AnyOrder {
		b.data = c.AppendDatum(b.data)
	} else {
		b.data = c.appendSorted(b.data)
	}
	x.Datum = b.data[start:]
	b.add(x, f)
	return nil
}

func (b *batch) add(x Example, f Flow) {
	values := x.Row.Values
	x.Row.Values = nil // the next row reuses them
	if f.Values && x.Row.Plain == "" {
		b.values = append(b.values, values...)
		x.Row.Values = b.values[len(b.values)-len(values):]
	}
	b.examples = append(b.examples, x)

	b.bytes += len(x.Datum)
	if f.Bytes > 0 {
		b.bytes += rowBytes(x.Row)
	}
}

// rowBytes returns about how much memory a row takes.
func rowBytes(row dataset.Row) int {
	const fieldSize, valueSize = 16, 32 // bytes, without the texts
	bytes := len(row.Plain)
	for _, field := range row.Fields {
		bytes += fieldSize + len(field)
	}
	for i := range row.Values {
		bytes += valueSize + len(row.Values[i].Text)
	}
	return bytes
}

// queue has the unfinished tasks of Process.
type queue struct {
	Flow
	begin   func([]Example) (Task, error)
	next    *batch // the batch that is being filled
	running []*call
	bytes   int // the total size of the unfinished tasks' batches
	free    []*batch
}

// call is a task that has begun.
type call struct {
	Task
	batch *batch
	done  chan struct{} // is closed when err is set
	err   error
}

// flush starts the task for the next batch, and then finishes tasks until fewer than limit, or none, are left. The
// remaining tasks take less than Flow.Bytes.
func (q *queue) flush(limit int) error {
	failed := q.start()
	for len(q.running) > 0 && (q.crowded(limit) || failed != nil) {
		if err := q.finishFirst(); err != nil {
			return err
		}
	}
	q.next = &batch{}
	if last := len(q.free) - 1; last >= 0 {
		b := q.free[last]
		q.free = q.free[:last]
		*q.next = batch{examples: b.examples[:0], data: b.data[:0], values: b.values[:0]}
	}
	return failed
}

// crowded reports whether the unfinished tasks have reached the given number, or Flow.Bytes.
func (q *queue) crowded(tasks int) bool {
	return len(q.running) >= tasks || q.Bytes > 0 && q.bytes >= q.Bytes
}

// finishFirst waits for the oldest task, and finishes it.
func (q *queue) finishFirst() error {
	c := q.running[0]
	<-c.done
	if err := c.Finish(c.err); err != nil {
		return err
	}

	q.running = slices.Delete(q.running, 0, 1)
	q.bytes -= c.batch.bytes
	if c.batch.bytes <= 2*MaxBatchBytes { // large buffers are not reused, or each batch could end up with the memory of a huge row
		q.free = append(q.free, c.batch)
	}
	return nil
}

// start starts the call for the next batch, unless that is empty.
func (q *queue) start() error {
	if len(q.next.examples) == 0 {
		return nil
	}
	task, err := q.begin(q.next.examples)
	if err != nil {
		return err
	}
	c := &call{Task: task, batch: q.next, done: make(chan struct{})}
	var previous *call
	if q.Ordered && len(q.running) > 0 {
		previous = q.running[len(q.running)-1]
	}
	q.running = append(q.running, c)
	q.bytes += c.batch.bytes
	go func() {
		defer close(c.done)
		if previous != nil {
			<-previous.done
			c.err = previous.err
		}
		if c.err == nil {
			c.err = c.Call()
		}
	}()
	return nil
}

// wait returns when no call runs.
func (q *queue) wait() {
	for _, c := range q.running {
		<-c.done
	}
}
