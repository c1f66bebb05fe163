package mix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the methods by which a participant sends and receives whole models.

// getModel handles the method get_model, which ignores its argument and returns [1, model in a raw].
// 1 is the version of the protocol.
func (p *participant) getModel(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := skipIntegerArgument(req); err != nil {
		return nil, err
	}
	model, err := p.packedModelCopy(ctx, false, func() {})
	if err != nil {
		return nil, err
	}
	req.Attach(model.bytes, model.release)
	if len(model.bytes) > math.MaxUint32 {
		return nil, tooLargeError(len(model.bytes))
	}
	out = mpack.AppendArrayHeader(out, 2)
	out = mpack.AppendUint(out, protocolVersion)
	return mpack.AppendRawHeader(out, len(model.bytes)), nil
}

// copyTimeout is how long a server waits for a packed copy of its model to send. It must wait while the copy is being
// made for another request, or while transfers to other servers occupy all the copies that it may have.
const copyTimeout = time.Minute

// packedModelCopy returns a packed copy of the model. If the flag described is set, the copy begins with the model's
// version. Several servers can receive the same copy.
func (p *participant) packedModelCopy(ctx context.Context, described bool, working func()) (payload, error) {
	if err := errors.Join(p.journal.Ready(), p.server.Status.State().Barred); err != nil {
		return payload{}, err
	}
	p.withReadLock(working)
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	model, err := p.modelCopies.Get(ctx)
	if err != nil {
		return payload{}, fmt.Errorf("waiting for a copy of the model: %w", err)
	}
	b := model.Bytes
	if !described {
		if _, b, err = readModel(b); err != nil {
			model.Release()
			return payload{}, err
		}
	}
	p.Log.Info(fmt.Sprintf("sending learning-model. size = %d", len(b)))
	return payload{bytes: b, release: model.Release}, nil
}

// getCheckpoint handles the method get_checkpoint. It returns the model as get_model does, but from a checkpoint file
// if the server has a state directory. That takes longer, but hardly blocks the calls of clients.
func (p *participant) getCheckpoint(_ []byte, working func()) (payload, error) {
	if p.State == nil {
		return p.packedModelCopy(p.ctx, false, working)
	}
	if err := errors.Join(p.journal.Ready(), p.server.Status.State().Barred); err != nil {
		return payload{}, err
	}
	working()
	path, err := p.State.Snapshot(p.ctx)
	if err != nil {
		return payload{}, err
	}
	// Map the file, because a copy in the heap would count as memory of the model.
	content, release, err := files.Map(path)
	if err != nil {
		return payload{}, err
	}
	return packedModelInMappedFile(content, release)
}

// getPreviousModel handles the method get_previous, which returns the model that was replaced last. argument is the
// epoch of that model.
func (p *participant) getPreviousModel(argument []byte, working func()) (payload, error) {
	r := mpack.NewReader(argument)
	epoch, err := r.Uint64()
	if err != nil {
		return payload{}, err
	}
	if p.server.Previous == nil {
		return payload{}, errors.ErrUnsupported
	}
	working()
	content, release, err := p.server.Previous(p.ctx, epoch)
	if err != nil {
		return payload{}, err
	}
	return packedModelInMappedFile(content, release)
}

// packedModelInMappedFile returns the packed model in content, a model file that is mapped into memory. release unmaps
// it.
func packedModelInMappedFile(content []byte, release func()) (payload, error) {
	var model mpack.Reader
	f, err := modelfile.Parse(content)
	if err == nil {
		model, err = f.Model()
	}
	if err != nil {
		release()
		return payload{}, modelfile.Detailed(err)
	}
	return payload{bytes: model.Rest(), release: release, mapped: true}, nil
}

// installPeerModel installs another server's model by calling commit, unless that model lacks changes that the cluster
// requires of every model. described is the model's version, or nil if that is not known. If this server has a journal,
// it then replays those of its own changes that the new model lacks.
func (p *participant) installPeerModel(ctx context.Context, described *changes.ModelVersion, commit func()) error {
	p.diffLock.Lock()
	defer p.diffLock.Unlock()
	if err := p.server.LowWaterMark.Adopt(ctx, described); err != nil {
		return err
	}
	replaced := false
	replace := func() {
		p.changeModel(func() {
			replaced = true
			if described == nil {
				described = &changes.ModelVersion{Changes: p.journal.Own(), Unknown: true}
			}
			// The original Jubatus has no epochs, so keep this server's epoch. A different number would look as if the
			// model had been cleared.
			if described.Unknown {
				described.Epoch = max(described.Epoch, p.replica.Version().Epoch)
			}
			p.replica.Replace(commit, *described)
		})
	}
	p.sentIDs = nil
	p.scheduler.markUpdatesShared()
	// Until the replay is complete, the model equals no other in the cluster, so the server must not count as current.
	p.server.Status.Report(membership.Copying)
	replayed, err := p.journal.Take(ctx, replace)
	if replayed > 0 {
		p.Log.Info(fmt.Sprintf("replayed %d changes that the model of the other server lacks", replayed))
		p.Updated(replayed)
	} else if replaced && err == nil {
		p.backlog.clear()
	}
	// After a failed replay, the model lacks changes, so it must not take part in a MIX.
	if err != nil && replaced {
		p.changeModel(func() { p.replica.Invalidate(member.NewName()) })
	}
	if err != nil {
		return err
	}
	p.server.Status.Report(membership.Copied)
	return nil
}

// forgetUnsharedState forgets the unshared updates and sent diffs of a model that has been replaced. The caller holds
// p.diffLock.
func (p *participant) forgetUnsharedState() {
	p.sentIDs = nil
	p.scheduler.markUpdatesShared()
	p.backlog.clear()
	p.modelChanges.Add(1)
}

// handleLoadModel handles the method load_model, whose argument is a version followed by a model file. It returns the
// resulting version.
func (p *participant) handleLoadModel(argument []byte, working func()) (payload, error) {
	r := mpack.NewReader(argument)
	d := mpack.Decode(&r)
	var as changes.ModelVersion
	as.Read(d)
	if d.Err() != nil {
		return payload{}, d.Err()
	}
	working()
	alone := false
	err := p.server.Protocol.LoadBackup(cmp.Or(as.Name, member.NewName()), r.Rest(), func() (err error) {
		alone = true
		as, err = p.loadAsNewEpoch(as, r.Rest())
		return err
	})
	if !alone {
		as = p.replica.Current()
	}
	return payload{bytes: as.Append(nil)}, err
}

// loadAsNewEpoch loads the model in file, in a cluster without a manifest, and returns the model's new version. The new
// version is based on the parameter as. Its epoch is raised, if necessary, so that it exceeds the old model's.
func (p *participant) loadAsNewEpoch(as changes.ModelVersion, file []byte) (changes.ModelVersion, error) {
	p.diffLock.Lock()
	defer p.diffLock.Unlock()
	var failed error
	err := p.Load(file, func(before changes.ModelVersion) changes.ModelVersion {
		failed = markAllShared(p.mixables)
		as.Epoch, as.Changes = max(as.Epoch, before.Epoch+1), before.Changes
		return as
	})
	if err = cmp.Or(err, failed); err == nil && p.State != nil {
		err = p.server.LowWaterMark.Exclude(p.ctx, as.Epoch)
	}
	return as, err
}

// markAllShared makes everything in the model count as shared. All servers load the same file, so each of them would
// otherwise contribute the file's unshared changes to the next MIX. The caller must hold the model's lock for writing.
func markAllShared(mixables []engine.Mixable) error {
	all := newDiffAccumulator(mixables)
	if _, err := all.addServerDiff(appendDiffs(mixables, nil, false)); err != nil {
		return err
	}
	parts, err := splitDiffByMixable(all.appendTrailingDiffs(all.append(nil, false)), mixables)
	if err == nil {
		_, _, err = applyDiffs(mixables, parts)
	}
	return err
}
