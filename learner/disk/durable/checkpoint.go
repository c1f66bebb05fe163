package durable

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// keptCheckpoints is the number of checkpoints that stay on disk. If the last one is damaged, the previous one is
// loaded, and more of the journal is replayed.
const keptCheckpoints = 2

// snapshot is a copy of the model for a checkpoint.
type snapshot struct {
	checkpointInfo
	start time.Time

	// model is the packed model, and state is the rest of what a replay needs, such as random generators.
	model, state []byte

	// config is the text of the configuration, with the model's column declarations.
	config string
}

// rotateJournalAndCopyModel starts a new segment of the journal, and copies the model as of that point. The caller
// keeps updates out by shutting the gate.
func (c *checkpointer) rotateJournalAndCopyModel(m memoryUsage) (snapshot, error) {
	x, err := c.rec.rotateJournalForCheckpoint(c.last.Load().nextRecord)
	if err != nil {
		return snapshot{}, err
	}
	x.heapBytes = m.used
	return c.copyModel(x, m)
}

// copyModel returns a copy of the model for the checkpoint x. The caller must pass the copy to writeSnapshot, and must
// block clients' updates during the call. MIX can still change the model, so copyModel also takes the model's lock.
func (c *checkpointer) copyModel(x checkpointInfo, m memoryUsage) (s snapshot, err error) {
	s = snapshot{checkpointInfo: x, start: time.Now()}
	defer func() {
		// Turn a panic into an error, because the server can continue without checkpoints.
		if p := recover(); p != nil {
			err = fmt.Errorf("panic while the model was copied: %v", p)
		}
		c.copyBytes.Store(int64(cap(s.model)))
	}()
	room := cmp.Or(c.last.Load(), &checkpointInfo{}).nextModelCopyCapacity(x.journalBytes, m)
	c.copyBytes.Store(room)
	b := make([]byte, 0, room)
	c.Model.RLock()
	defer c.Model.RUnlock()
	o := Origin{c.Cluster, c.CompatibilityMode, *c.Version, c.rec.epochStart}
	s.state = engine.AppendState(o.appendEncoded(nil), c.Engine)
	s.model = c.Engine.Pack(b)
	s.config = c.rec.declarations.Present().Text
	s.size, s.mixedChanges, s.updatePause = int64(len(s.model)+len(s.state)), o.Version.Changes, x.updatePause+time.Since(s.start)
	return s, nil
}

// writeSnapshot writes s to disk as the latest checkpoint.
func (c *checkpointer) writeSnapshot(s snapshot) error {
	defer c.copyBytes.Store(0)
	// CheckSpace fails unless a reserve of disk space would remain free. Skip it for the small first checkpoint of a
	// new server, which may use that reserve, as the journal does.
	if c.last.Load() != nil || s.size > smallModelBytes {
		if err := saves.CheckSpace(c.Dir, s.size); err != nil {
			return err
		}
	}
	s.at = c.Now()
	system := modelfile.System{Time: s.at.Unix(), Type: c.Service.Type, ID: "checkpoint", Config: s.config}
	if err := checkpoint.Write(c.Dir, s.nextRecord, system, s.model, s.state); err != nil {
		return err
	}
	s.took = time.Since(s.start)
	c.setLastCheckpointAndPrune(s.checkpointInfo)
	return nil
}

// setLastCheckpointAndPrune makes x, which is on disk, the last checkpoint. It deletes the checkpoints and the segments
// of the journal that are no longer needed.
func (c *checkpointer) setLastCheckpointAndPrune(x checkpointInfo) {
	if last := c.last.Load(); last != nil {
		x.updateGrowthPerJournalByte(last)
		x.inAllCheckpoints = x.mixedChanges.Intersection(last.mixedChanges)
	}
	c.last.Store(&x)
	oldest, err := checkpoint.Keep(c.Dir, keptCheckpoints)
	if err == nil {
		oldest, err = c.rec.firstRecordToKeep(oldest, x.inAllCheckpoints)
	}
	if err == nil {
		err = journal.RemoveBefore(c.Dir, oldest)
	}
	if err == nil {
		err = c.rec.pruneHeldCopies()
	}
	if err != nil {
		c.Log.Warn("old files remain in the state directory: " + err.Error())
	}
}

// checkpointUnjournaledModel writes a checkpoint of a model that replaying the journal would not reproduce. It leaves a
// gap of one record number in the journal, so that a replay from an older checkpoint cannot run on into the records
// that follow this one. The caller must have shut the gate to block updates.
func (c *checkpointer) checkpointUnjournaledModel() error {
	stats := c.rec.journal.Stats()
	s, err := c.copyModel(checkpointInfo{nextRecord: stats.Next + 1, journalBytes: stats.Bytes, unreplayableChanges: c.rec.startNextCheckpointInterval()}, memoryAtLastGC())
	if err == nil {
		err = c.writeSnapshot(s)
	}
	if err == nil {
		err = c.rec.journal.Skip()
	}
	return c.rec.setChangeRefusalReason(err)
}

// writeCheckpointAt writes a checkpoint of the present model, which must contain all changes before record number next.
// The store must not be serving calls.
func (c *checkpointer) writeCheckpointAt(next uint64) error {
	s, err := c.copyModel(checkpointInfo{nextRecord: next, growthPerJournalByte: 1}, memoryAtLastGC())
	if err != nil {
		return err
	}
	// The store is not in use, so record no pause: no call has waited while the model was copied.
	s.updatePause = 0
	return c.writeSnapshot(s)
}

// loadCheckpoint replaces the model by that of the checkpoint that precedes the record number next, and returns the
// name of the cluster that has written it. It fails unless the checkpoint's configuration is compatible with the
// server's, or its JSON text equals the argument other.
func (c *checkpointer) loadCheckpoint(next uint64, other string) (cluster string, err error) {
	f, state, err := checkpoint.Read(c.Dir, next)
	if err != nil {
		return "", fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, c.Dir, modelfile.Detailed(err))
	}
	if err := f.CheckType(c.Service.Type); err != nil {
		return "", fmt.Errorf("the state directory %s belongs to another server: %w", c.Dir, err)
	}
	if text := f.System.Config; text != other && !c.canLoadCheckpoint(f) {
		return "", &configMismatchError{c.Dir, c.Service.Type, text}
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
			if err = o.decodeFrom(&rest); err == nil {
				c.rec.installModelAndVersion(commit, o.Version, o.epochStart)
				c.rec.declarations.Use(learned)
				err = engine.ReadState(&rest, c.Engine)
			}
		}
	}
	if err != nil {
		return "", fmt.Errorf("checkpoint %d in %s cannot be loaded: %w", next, c.Dir, err)
	}

	// Do not accept a time in the future, which would postpone all further checkpoints until then.
	at := clock.Anchor(time.Unix(f.System.Time, 0), c.Now())
	c.last.Store(&checkpointInfo{nextRecord: next, at: at, size: int64(len(f.User) + len(state)), growthPerJournalByte: 1, mixedChanges: c.Version.Changes})
	return o.Cluster, nil
}

// trackReplayStats is called after a checkpoint has been loaded, and measures how much memory the loaded model uses.
// After replaying the journal, the caller must call done with the number of journal bytes that it has read.
func (c *checkpointer) trackReplayStats() (done func(read int64)) {
	last := *c.last.Load()
	if last.size > smallModelBytes {
		last.heapBytes = measureMemory().used
	}
	return func(read int64) {
		// The reopened journal counts its bytes from 0. Give the checkpoint a negative offset, so that the replayed
		// bytes count as written since the checkpoint.
		last.journalBytes = -read
		c.last.Store(&last)
	}
}

func (c *checkpointer) removeIncompleteCheckpoints() error {
	if err := errors.Join(checkpoint.RemoveRemains(c.Dir), os.RemoveAll(c.childProcessDir())); err != nil {
		return fmt.Errorf("delete an incomplete checkpoint: %w", err)
	}
	return nil
}

// Origin is what a checkpoint records about its model's place in a cluster.
type Origin struct {
	// Cluster is the name of the server's cluster, or empty if it was standalone.
	Cluster string

	// CompatibilityMode and Version are the values of the Options with these names when the checkpoint was written.
	CompatibilityMode bool
	Version           changes.ModelVersion

	// epochStart is the number of the first journal record since the model was last cleared or replaced.
	epochStart uint64
}

func (o *Origin) appendEncoded(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), o.Cluster)
	return o.Version.Append(mpack.AppendUint(mpack.AppendBool(b, o.CompatibilityMode), o.epochStart))
}

// decodeFrom decodes o from the beginning of a checkpoint's state, and leaves r at the engine's state, which follows.
func (o *Origin) decodeFrom(r *mpack.Reader) error {
	d := mpack.Decode(r)
	d.Tuple(&o.Cluster, &o.CompatibilityMode, &o.epochStart, o.Version.Read)
	return d.Err()
}

// ReadOrigin returns the Origin of the checkpoint in dir that precedes the record next.
func ReadOrigin(dir string, next uint64) (o Origin, err error) {
	state, err := checkpoint.State(dir, next)
	if err == nil {
		r := mpack.NewReader(state)
		err = o.decodeFrom(&r)
	}
	if err != nil {
		return o, fmt.Errorf("read the state of checkpoint %d in %s: %w", next, dir, err)
	}
	return o, nil
}
