package member

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	saveID  = "id"
	ownFile = "own_" + saveID
)

// writeFile writes a file in the folder of saves, and returns its path.
func (r *rig) writeFile(name string, content []byte) string {
	r.t.Helper()
	path := filepath.Join(r.Member.Dir, name)
	r.must(os.WriteFile(path, content, 0o600))
	return path
}

// save saves model in the file name, as part of the save of all servers with the given number.
func (r *rig) save(ctx context.Context, number uint64, name, model string) {
	r.t.Helper()
	_, err := Save(ctx, r.Protocol, saveID, number, func() (string, error) { return r.writeFile(name, fileWith(model)), nil })
	r.must(err)
}

// savePeer records a file of the peer in the save with the given number. The peer then offers that file, and answers the
// request to stage it with stage.
func (r *rig) savePeer(number uint64, stage func() error) {
	r.t.Helper()
	file := saverecord.File{Name: "peer_" + saveID, Time: time.Now().Unix(), Sum: 1}
	call := saverecord.Call{Server: peer.ID, File: file, Number: number, Epoch: firstEpoch, Manifest: r.stored().Manifest, Divided: r.Divided}
	r.must(saverecord.Store(r.store).Add(r.ctx, saveID, call))
	r.answer = func(method string, _ []byte) ([]byte, error) {
		switch method {
		case "find_saved":
			return json.Marshal(file)
		case "stage_saved":
			return nil, stage()
		}
		return nil, nil
	}
}

func succeed() error { return nil }

func (r *rig) loadSaved(relayed bool) error {
	return r.Protocol.LoadSaved(r.ctx, saveID, relayed, actAlone)
}

func TestSave(t *testing.T) {
	for _, tc := range []struct {
		name  string
		setUp func(*rig)
		parts int
	}{
		{"is recorded after its client has gone", func(r *rig) { r.start() }, 1},
		{"expects no file from a server outside the roster", func(r *rig) {
			r.start()
			r.register(manifest.Server{Identity: peer.Identity, ID: "newcomer"})
		}, 1},
		{"is not recorded without a manifest", (*rig).attach, 0},
		{"does not wait without a session", func(r *rig) {
			r.start()
			r.client.Cut()
		}, 0},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			tc.setUp(r)
			gone, cancel := context.WithCancel(r.ctx)
			cancel()
			began := time.Now()
			r.save(gone, 1, ownFile, "saved")

			latest, err := saverecord.Store(r.store).Latest(r.ctx, saveID)
			if err != nil || len(latest.Parts) != tc.parts || time.Since(began) != 0 {
				t.Errorf("after %v, the record has %+v (%v), want %d parts at once", time.Since(began), latest.Parts, err, tc.parts)
			}
		})
	}

	simulate(t, "is not recorded if it fails", func(t *testing.T, r *rig) {
		r.start()
		path := r.writeFile(ownFile, fileWith("earlier"))
		pause(0)
		before := r.fake.Writes()
		_, err := Save(r.ctx, r.Protocol, saveID, 1, func() (string, error) { return path, errInjected })
		r.expectError("Save", err, errInjected)
		if r.fake.Writes() != before {
			t.Error("the file of an earlier save was recorded")
		}
	})
}

func TestLoadSaved(t *testing.T) {
	simulate(t, "loads the only file", func(t *testing.T, r *rig) {
		r.start()
		r.save(r.ctx, 1, ownFile, "saved")
		r.must(r.loadSaved(false))
		r.expectEvents("mix, switch, settle, keep load 1", "mix", "switch", "settle", "keep")
		r.expectModel("saved")
	})

	simulate(t, "commits the parts of several files", func(t *testing.T, r *rig) {
		r.useScratch()
		r.start(peer)
		r.save(r.ctx, 1, ownFile, "saved")
		r.savePeer(1, succeed)
		r.must(r.loadSaved(false))
		r.expectEvents("call find_saved, call stage_saved, mix, call follow_manifest, mix, call sync_model, call sync_model, call follow_manifest",
			"call", "mix", "settle")
		r.expectModel("saved")
	})

	simulate(t, "does without a failed copy of a whole model", func(t *testing.T, r *rig) {
		r.start(peer)
		r.save(r.ctx, 1, ownFile, "saved")
		r.savePeer(1, func() error { return errInjected })
		r.must(r.loadSaved(false))
		if epoch := r.stored().Epoch; epoch.Parts {
			t.Errorf("the epoch %+v has parts, but only one file was staged", epoch)
		}
		r.expectModel("saved")
	})

	simulate(t, "does without its own copy if that is unusable", func(t *testing.T, r *rig) {
		r.start(peer)
		r.save(r.ctx, 1, ownFile, "bad")
		r.savePeer(1, succeed)
		r.must(r.loadSaved(false))
		if epoch := r.stored().Epoch; epoch.Cause != "load "+saveID {
			t.Errorf("the epoch is %+v, want that of the load", epoch)
		}
	})

	simulate(t, "prefers a later save under another name", func(t *testing.T, r *rig) {
		r.start()
		r.save(r.ctx, 1, ownFile, "earlier")
		r.save(r.ctx, 2, "other port", "later")
		r.must(r.loadSaved(false))
		r.expectModel("later")
	})

	simulate(t, "prefers a file that a user has put there", func(t *testing.T, r *rig) {
		r.start()
		r.save(r.ctx, 1, "other port", "saved")
		r.writeFile(ownFile, fileWith("copied"))
		r.must(r.loadSaved(false))
		r.expectModel("copied")
	})

	simulate(t, "shares the epoch of a concurrent load", func(t *testing.T, r *rig) {
		r.start()
		r.beforeLead = func() { r.beginEpoch(manifest.Epoch{Cause: "load " + saveID, Marker: 7}) }
		r.must(r.loadSaved(false))
		if epoch := r.stored().Epoch; epoch.Marker != 7 {
			t.Errorf("the load has begun the epoch %+v", epoch)
		}
	})

	for _, relayed := range []bool{false, true} {
		simulate(t, "shares a recent epoch once if a proxy has sent the call", func(t *testing.T, r *rig) {
			r.start()
			r.save(r.ctx, 1, ownFile, "saved")
			r.must(r.stageBackup(7, fileWith("saved")))
			r.beginEpoch(manifest.Epoch{Cause: "load " + saveID, Marker: 7})
			r.must(r.loadSaved(relayed))
			if shared := r.stored().Epoch.Marker == 7; shared != relayed {
				t.Errorf("relayed: %t, but shared: %t", relayed, shared)
			}
			if relayed {
				r.expectEvents("", "keep")
			}

			r.must(r.loadSaved(relayed))
			if r.stored().Epoch.Marker == 7 {
				t.Error("a repeated call has loaded nothing")
			}
		})
	}
}

func TestLoadSavedChangesNothing(t *testing.T) {
	for name, setUp := range map[string]func(*rig){
		"without a file": func(*rig) {},
		"with a broken file on the called server": func(r *rig) {
			r.savePeer(1, succeed)
			r.writeFile(ownFile, []byte("broken"))
		},
	} {
		simulate(t, name, func(t *testing.T, r *rig) {
			r.start(peer)
			setUp(r)
			if err := r.loadSaved(false); !errors.As(err, new(*modelfile.Error)) || errors.As(err, new(*saverecord.MissingError)) {
				t.Errorf("LoadSaved returned %v, want the error of the server's own file", err)
			}
			r.expectNoNewEpoch()
		})
	}

	simulate(t, "if the only file has an unusable model", func(t *testing.T, r *rig) {
		r.start()
		r.save(r.ctx, 1, ownFile, "bad")
		if err := r.loadSaved(false); err == nil || errors.As(err, new(*saverecord.MissingError)) {
			t.Errorf("LoadSaved returned %v, want the error that a standalone server would return", err)
		}
		r.expectNoNewEpoch()
	})

	for _, tc := range []struct {
		name   string
		before func(*rig)       // the load
		stage  func(*rig) error // on the peer
		events string
	}{
		{"if a part is away", func(r *rig) { r.unregister(peer) }, nil, ""},
		{"if a part cannot be staged", func(*rig) {}, func(*rig) error { return errInjected }, "call stage_saved"},
		{"if a part goes away after it was staged", func(*rig) {}, func(r *rig) error {
			r.unregister(peer)
			return nil
		}, "call stage_saved, mix"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.Divided = true
			r.start(peer)
			r.change(func(m *manifest.Manifest) { *m = m.Found(1) }) // each key has one copy
			r.must(r.follow())
			r.save(r.ctx, 1, ownFile, "saved")
			r.savePeer(1, func() error { return tc.stage(r) })
			tc.before(r)
			if err := r.loadSaved(false); !errors.As(err, new(*saverecord.MissingError)) || strings.HasSuffix(err.Error(), outcome.Partial) {
				t.Errorf("LoadSaved returned %v, want a plain MissingError", err)
			}
			r.expectEvents(tc.events, "call stage", "mix")
			r.expectNoNewEpoch()
		})
	}
}

func TestStagingForAnotherMaster(t *testing.T) {
	byRecord := func(r *rig, meanwhile func()) error {
		found, err := r.handle("find_saved", []byte(saveID))
		r.must(err)
		meanwhile()
		_, err = r.handle("stage_saved", []byte(`{"marker": 7, "id": "`+saveID+`", "file": `+string(found)+`}`))
		return err
	}
	restart := func(r *rig) { r.Life.Set(lifecycle.State{Phase: lifecycle.Restoring}) }

	for _, tc := range []struct {
		name   string
		stage  func(*rig) error
		staged bool
	}{
		{"the offered file", func(r *rig) error { return byRecord(r, func() {}) }, true},
		{"not a file that was saved again", func(r *rig) error {
			return byRecord(r, func() { r.writeFile(ownFile, fileWith("later")) })
		}, false},
		{"no offered file while starting", func(r *rig) error { return byRecord(r, func() { restart(r) }) }, false},
		{"no offer while starting", func(r *rig) error {
			restart(r)
			_, err := r.handle("find_saved", []byte(saveID))
			return err
		}, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			r.writeFile(ownFile, fileWith("saved"))
			if err := tc.stage(r); (err == nil) != tc.staged || r.Staging.Load() != tc.staged {
				t.Errorf("the call returned %v, and staged is %t; want it to be %t", err, r.Staging.Load(), tc.staged)
			}
		})
	}
}

func TestSaveSucceedsWithoutARecord(t *testing.T) {
	for _, tc := range []struct {
		name    string
		content []byte
		setUp   func(*rig)
	}{
		{"if its file cannot be identified", bytes.Repeat([]byte("broken"), 20), func(*rig) {}},
		{"if the servers cannot be listed", fileWith("saved"), func(r *rig) { r.failRequest(listServers, 1) }},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.noteLog()
			r.start()
			tc.setUp(r)
			_, err := Save(r.ctx, r.Protocol, saveID, 1, func() (string, error) { return r.writeFile(ownFile, tc.content), nil })
			r.expectError("Save", err, nil)
			r.expectEvents("log WARN", "log")

			latest, err := saverecord.Store(r.store).Latest(r.ctx, saveID)
			if err != nil || len(latest.Parts) != 0 {
				t.Errorf("the record has %+v (%v), want no parts", latest.Parts, err)
			}
		})
	}
}

func TestPeerStagesTheFileThatItHasOffered(t *testing.T) {
	simulate(t, "if the save has no record", func(t *testing.T, r *rig) {
		r.start(peer)
		offered := saverecord.File{Name: "peer_" + saveID, Time: time.Now().Unix(), Sum: 1}
		var asked stageRequest
		r.answer = func(method string, argument []byte) ([]byte, error) {
			if method == "stage_saved" {
				return nil, json.Unmarshal(argument, &asked)
			}
			return json.Marshal(offered)
		}

		r.must(r.loadSaved(false))
		if asked.File != offered {
			t.Errorf("the peer was asked to stage %+v, want %+v", asked.File, offered)
		}
	})
}

func TestNothingIsStagedForAnotherMaster(t *testing.T) {
	for method, argument := range map[string][]byte{
		"find_saved":  []byte(saveID),
		"stage_saved": encode(stageRequest{Marker: 7, ID: saveID}),
	} {
		simulate(t, "if "+method+" gets an id without a path", func(t *testing.T, r *rig) {
			r.Find = func(string) (string, error) { return "", errInjected }
			r.start()
			_, err := r.handle(method, argument)
			r.expectError(method, err, errInjected)
			r.expectStagedFiles()
		})
	}

	simulate(t, "if only the head of the file is intact", func(t *testing.T, r *rig) {
		r.start()
		content := fileWith("saved")
		content[len(content)-1]++
		file, err := identifyFile(r.writeFile(ownFile, content))
		r.must(err)

		_, err = r.handle("stage_saved", encode(stageRequest{Marker: 7, ID: saveID, File: file}))
		if !errors.As(err, new(*modelfile.Error)) {
			t.Errorf("stage_saved returned %v, want the error of the file", err)
		}
		r.expectStagedFiles()
	})

	simulate(t, "if the marker is malformed", func(t *testing.T, r *rig) {
		r.start()
		file, err := identifyFile(r.writeFile(ownFile, fileWith("saved")))
		r.must(err)

		_, err = r.handle("stage_saved", encode(map[string]any{"marker": "seven", "id": saveID, "file": file}))
		if !errors.As(err, new(*json.UnmarshalTypeError)) {
			t.Errorf("stage_saved returned %v, want the error of the marker", err)
		}
		r.expectStagedFiles()
	})
}
