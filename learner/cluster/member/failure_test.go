package member

import (
	"context"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// errOf returns the error among two results.
func errOf[T any](_ T, err error) error { return err }

func TestFailedRequestChangesNothing(t *testing.T) {
	connect := func(r *rig) error { return r.Member.Connect(r.ctx) }
	adopt := func(r *rig) error {
		return r.LowWaterMark.Adopt(r.ctx, &changes.ModelVersion{Name: 2, Epoch: firstEpoch, Changes: changes.VersionVector{ownRun: 1}})
	}
	commit := func(r *rig) error { return r.Protocol.(managed).commit(r.ctx, false) }
	load := func(r *rig) error { return r.loadSaved(false) }

	for _, tc := range []struct {
		name    string
		call    func(*rig) error
		failing request
		nth     int64
	}{
		{"Connect without the id", connect, request{"Get", coord.IDPath(testType, testName)}, 1},
		{"Connect without the manifest", connect, readManifest, 1},
		{"Read", func(r *rig) error { return errOf(r.Member.Read(r.ctx)) }, readManifest, 1},
		{"Enter", func(r *rig) error { return r.Protocol.Enter(r.ctx) }, readManifest, 1},
		{"Start", func(r *rig) error { return r.LowWaterMark.Start(r.ctx) }, readManifest, 1},
		{"Adopt", adopt, readManifest, 1},
		{"Exclude", func(r *rig) error { return r.LowWaterMark.Exclude(r.ctx, firstEpoch) }, readManifest, 1},
		{"a commit whose MIX fails", commit, readManifest, 1},
		{"a commit without the servers after its MIX", commit, listServers, 1},
		{"LoadSaved without the manifest", load, readManifest, 1},
		{"LoadSaved without the manifest under the master lock", load, readManifest, 2},
		{"LoadSaved without the servers", load, listServers, 1},
		{"LoadBackup", func(r *rig) error { return r.loadBackup(7, fileWith("backup")) }, readManifest, 1},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			r.save(r.ctx, 1, ownFile, "saved")
			before := r.stored().Revision

			r.failRequest(tc.failing, tc.nth)
			r.expectError("the call", tc.call(r), errInjected)
			r.expectNoNewEpoch()
			r.expectStagedFiles()
			if stored, cached := r.stored().Revision, r.Member.Cached().Revision; stored != before || cached != before {
				t.Errorf("the stored revision is %d and the cached one %d, want %d", stored, cached, before)
			}

			r.expectError("the repeated call", tc.call(r), nil)
		})
	}
}

func TestCallThatTimesOutLeavesTheLockToItsHolder(t *testing.T) {
	access := func(r *rig) *wait.Mutex { return &r.Member.access }
	pass := func(r *rig) *wait.Mutex { return &r.follower().lock }
	reading := func(r *rig) *wait.Mutex { return &r.Fence.reading }
	recording := func(r *rig) *wait.Mutex { return r.Protocol.(managed).recording }

	for _, tc := range []struct {
		name string
		lock func(*rig) *wait.Mutex
		call func(context.Context, *rig) error
	}{
		{"Read", access, func(ctx context.Context, r *rig) error { return errOf(r.Member.Read(ctx)) }},
		{"Update", access, func(ctx context.Context, r *rig) error { return errOf(r.Member.Update(ctx, setHold)) }},
		{"Replace", access, func(ctx context.Context, r *rig) error { return r.Member.Replace(ctx, r.stored(), r.stored().Manifest) }},
		{"Check", reading, func(ctx context.Context, r *rig) error { return r.Fence.Check(ctx, r.client.Session(), true) }},
		{"pass", pass, func(ctx context.Context, r *rig) error { return r.follower().pass(ctx, membership.Follow) }},
		{"stage", pass, func(ctx context.Context, r *rig) error {
			file, err := modelfile.Parse(fileWith("backup"))
			r.must(err)
			return r.follower().stage(ctx, 7, file, "a backup", true)
		}},
		{"record", recording, func(ctx context.Context, r *rig) error {
			return r.Protocol.(managed).record(ctx, saveID, r.writeFile(ownFile, fileWith("saved")), saverecord.Call{})
		}},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			lock := tc.lock(r)
			lock.Lock()
			defer lock.Unlock()

			ctx, cancel := context.WithTimeout(r.ctx, time.Second)
			defer cancel()
			r.expectError(tc.name, tc.call(ctx, r), context.DeadlineExceeded)
			if lock.TryLock() {
				t.Error("the call has released a lock that it did not hold")
			}
		})
	}
}

func TestMalformedArgumentStartsNoWork(t *testing.T) {
	for _, method := range []string{"follow_manifest", "stage_backup"} {
		simulate(t, method, func(t *testing.T, r *rig) {
			r.start()
			working := func() { t.Error("the server has begun to work on the call") }
			_, err := r.Protocol.Methods()[method](mpack.AppendRaw(nil, "text"), working)
			r.expectError(method, err, mpack.ErrType)
		})
	}
}
