package durable

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/internal/wallclock"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/saves"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// keptCheckpoints is the number of checkpoints that are kept. If the last one is damaged, the one before
// is loaded, and more of the journal is repeated.
const keptCheckpoints = 2

// snapshot is a copy of the model for a checkpoint.
type snapshot struct {
	checkpointInfo
	start        time.Time
	model, state []byte // state is what the model lacks
	config       string // with the model's declarations
}

// cutAndCopy begins a segment of the journal, and copies the model. The gate is shut.
func (c *checkpointer) cutAndCopy(m memoryUsage) (snapshot, error) {
	x, err := c.rec.cut(c.last.Load().next)
	if err != nil {
		return snapshot{}, err
	}
	x.heapBytes = m.used
	return c.copyModel(x, m)
}

// copyModel returns a copy of the model, which must be passed to write. The gate is shut, but MIX can
// change the model at any time.
func (c *checkpointer) copyModel(x checkpointInfo, m memoryUsage) (s snapshot, err error) {
	s = snapshot{checkpointInfo: x, start: time.Now()}
	defer func() {
		if p := recover(); p != nil { // the server can continue without checkpoints
			err = fmt.Errorf("panic while the model was copied: %v", p)
		}
		c.copyBytes.Store(int64(cap(s.model)))
	}()
	room := cmp.Or(c.last.Load(), &checkpointInfo{}).bufferSize(x.journalBytes, m)
	c.copyBytes.Store(room)
	b := make([]byte, 0, room)
	c.Model.RLock()
	defer c.Model.RUnlock()
	o := Origin{c.Cluster, c.Foreign, *c.Shared, c.rec.epochStart}
	s.state = engine.AppendState(o.append(nil), c.Engine)
	s.model = c.Engine.Pack(b)
	s.config = c.rec.declarations.Present().Text
	s.size, s.mixed, s.paused = int64(len(s.model)+len(s.state)), o.Shared.Changes, x.paused+time.Since(s.start)
	return s, nil
}

// writeSnapshot writes a checkpoint.
func (c *checkpointer) writeSnapshot(s snapshot) error {
	defer c.copyBytes.Store(0)
	// Like the journal, the first checkpoint of a new server may use the space that later ones leave free.
	if c.last.Load() != nil || s.size > smallModelBytes {
		if err := saves.CheckSpace(c.Dir, s.size); err != nil {
			return err
		}
	}
	s.at = c.Now()
	system := modelfile.System{Time: s.at.Unix(), Type: c.Service.Type, ID: "checkpoint", Config: s.config}
	if err := checkpoint.Write(c.Dir, s.next, system, s.model, s.state); err != nil {
		return err
	}
	s.took = time.Since(s.start)
	c.recordCheckpoint(s.checkpointInfo)
	return nil
}

// recordCheckpoint is called when a checkpoint is on disk. It deletes what is no longer needed.
func (c *checkpointer) recordCheckpoint(x checkpointInfo) {
	if last := c.last.Load(); last != nil {
		x.measureGrowth(last)
		x.inAllCheckpoints = x.mixed.Intersection(last.mixed)
	}
	c.last.Store(&x)
	oldest, err := checkpoint.Keep(c.Dir, keptCheckpoints)
	if err == nil {
		oldest, err = c.rec.firstNeededRecord(oldest, x.inAllCheckpoints)
	}
	if err == nil {
		err = journal.RemoveBefore(c.Dir, oldest)
	}
	if err != nil {
		c.Log.Warn("old files remain in the state directory: " + err.Error())
	}
}

// saveWithoutJournal writes a checkpoint that replaces the journal. Its number is one that no record gets, so
// that the records before and after it are never repeated together. The gate is shut.
func (c *checkpointer) saveWithoutJournal() error {
	stats := c.rec.journal.Stats()
	s, err := c.copyModel(checkpointInfo{next: stats.Next + 1, journalBytes: stats.Bytes, detours: c.rec.noteCut()}, lastMemory())
	if err == nil {
		err = c.writeSnapshot(s)
	}
	if err == nil {
		err = c.rec.journal.Skip()
	}
	return c.rec.setUnsaved(err)
}

// writeAt writes a checkpoint of the present model, which has all changes before next. Nothing
// else uses the store.
func (c *checkpointer) writeAt(next uint64) error {
	s, err := c.copyModel(checkpointInfo{next: next, growth: 1}, lastMemory())
	if err != nil {
		return err
	}
	s.paused = 0 // no call has waited
	return c.writeSnapshot(s)
}

// load replaces the model with that of a checkpoint, which has the present configuration or
// another one, and returns the cluster to which it belongs.
func (c *checkpointer) load(next uint64, other string) (cluster string, err error) {
	f, state, err := checkpoint.Read(c.Dir, next)
	if err != nil {
		return "", fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, c.Dir, modelfile.Detailed(err))
	}
	if err := f.CheckType(c.Service.Type); err != nil {
		return "", fmt.Errorf("the state directory %s belongs to another server: %w", c.Dir, err)
	}
	if text := f.System.Config; text != other && !c.canOpen(f) {
		return "", &configError{c.Dir, c.Service.Type, text}
	}
	learned, err := c.rec.declarations.Exactly(f.System.Config)
	if err != nil {
		return "", fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, c.Dir, err)
	}

	var o Origin
	r, err := f.Model()
	if err == nil {
		var commit func()
		if commit, err = c.Engine.Unpack(&r, engine.FromFile); err == nil {
			c.Model.Lock()
			defer c.Model.Unlock()
			rest := mpack.NewReader(state)
			if err = o.read(&rest); err == nil {
				c.rec.reset(commit, o.Shared, o.since)
				c.rec.declarations.Use(learned)
				err = engine.ReadState(&rest, c.Engine)
			}
		}
	}
	if err != nil {
		return "", fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, c.Dir, err)
	}

	// A time in the future would postpone all further checkpoints until it has come.
	at := wallclock.Anchor(time.Unix(f.System.Time, 0), c.Now())
	c.last.Store(&checkpointInfo{next: next, at: at, size: int64(len(f.User) + len(state)), growth: 1, mixed: c.Shared.Changes})
	return o.Cluster, nil
}

// beginReplay is called between load and the replay. It returns a function that receives the bytes
// that were replayed.
func (c *checkpointer) beginReplay() (done func(read int64)) {
	last := *c.last.Load()
	if last.size > smallModelBytes {
		last.heapBytes = measureMemory().used
	}
	return func(read int64) {
		last.journalBytes = -read // the journal counts from now on
		c.last.Store(&last)
	}
}

// removeRemains deletes the files of checkpoints that were not completed.
func (c *checkpointer) removeRemains() error {
	if err := errors.Join(checkpoint.RemoveRemains(c.Dir), os.RemoveAll(c.childDir())); err != nil {
		return fmt.Errorf("delete an incomplete checkpoint: %w", err)
	}
	return nil
}

// Origin describes a checkpoint, besides the model.
type Origin struct {
	Cluster string        // of the server; "" if it was standalone
	Foreign bool          // as in Options
	Shared  changes.Model // as in Options

	since uint64 // as in recorder
}

func (o *Origin) append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), o.Cluster)
	return o.Shared.Append(mpack.AppendUint(mpack.AppendBool(b, o.Foreign), o.since))
}

// read reads the beginning of a checkpoint's state. That of the engine follows.
func (o *Origin) read(r *mpack.Reader) error {
	d := mpack.Decode(r)
	d.Tuple(&o.Cluster, &o.Foreign, &o.since, o.Shared.Read)
	return d.Err()
}

// ReadOrigin returns the description of a checkpoint.
func ReadOrigin(dir string, next uint64) (o Origin, err error) {
	state, err := checkpoint.State(dir, next)
	if err == nil {
		r := mpack.NewReader(state)
		err = o.read(&r)
	}
	if err != nil {
		return o, fmt.Errorf("read the state of checkpoint %d in %s: %w", next, dir, err)
	}
	return o, nil
}
