package member

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func (r *rig) stageBackup(marker uint64, content []byte) error {
	_, err := r.handle("stage_backup", append(mpack.AppendUint(nil, marker), content...))
	return err
}

func (r *rig) loadBackup(marker uint64, content []byte) error {
	return r.Protocol.LoadBackup(marker, content, actAlone)
}

func (r *rig) loadElsewhere(marker uint64) {
	r.beginEpoch(manifest.Epoch{Cause: manifest.Backup, Marker: marker})
}

// useScratch lets the server settle a model before its epoch begins. The result is "settled".
func (r *rig) useScratch() {
	r.Scratch = func(*modelfile.File) (engine.Engine, error) { return fakeEngine{model: new("settled")}, nil }
}

func (r *rig) expectStagedFiles(want ...string) {
	r.t.Helper()
	entries, err := os.ReadDir(r.Member.Dir)
	r.must(err)
	var got []string
	for _, entry := range entries {
		if name, ok := strings.CutPrefix(entry.Name(), stagedPrefix); ok {
			got = append(got, strings.TrimSuffix(name, ".jubatus"))
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("the staged files are %q, want %q", got, want)
	}
}

func TestLoadBackup(t *testing.T) {
	for _, tc := range []struct {
		name          string
		setUp         func(*rig)
		model, events string
	}{
		{"settles the model after the switch", func(*rig) {}, "backup", "retire previous, switch, settle"},
		{"settles it before, if it can", (*rig).useScratch, "settled", "settle scratch, retire previous, switch by renaming"},
		{"settles it after the switch if the engine needs no scratch copy", func(r *rig) {
			r.Scratch = func(*modelfile.File) (engine.Engine, error) { return nil, nil }
		}, "backup", "retire previous, switch, settle"},
		{"does not settle it before the ring is known", func(r *rig) {
			r.useScratch()
			r.Divided, r.Quiesce = true, func(context.Context) {}
		}, "backup", "retire previous, switch, settle"},
		{"does not settle it before the owners change", func(r *rig) {
			r.useScratch()
			r.change(func(m *manifest.Manifest) { *m = m.Found(2) })
			r.register(peer)
		}, "backup", "retire previous, switch, settle"},
		{"does not settle it while keys are moving", func(r *rig) {
			r.useScratch()
			r.register(peer)
			r.change(func(m *manifest.Manifest) { *m = m.Found(2).Admit(peer, nil).Own(peer.ID) })
		}, "backup", "retire previous, switch, settle"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.start()
			tc.setUp(r)
			r.must(r.loadBackup(7, fileWith("backup")))
			r.expectEvents(tc.events, "retire", "switch", "settle", "clear")
			r.expectModel(tc.model)
			r.expectServing("after the load", true)
			r.expectStagedFiles()
		})
	}

	simulate(t, "uses a staged model, and may be repeated", func(t *testing.T, r *rig) {
		r.start()
		r.must(r.stageBackup(7, fileWith("backup")))
		r.expectNoNewEpoch()
		r.must(r.loadBackup(7, nil))
		r.must(r.loadBackup(7, nil))
		r.expectEvents("switch", "switch")
		r.expectModel("backup")
	})

	for name, load := range map[string]func(*rig) error{
		"a damaged file":    func(r *rig) error { return r.loadBackup(7, fileWith("backup")[1:]) },
		"an unusable model": func(r *rig) error { return r.loadBackup(7, fileWith("bad")) },
		"a displaced model": func(r *rig) error {
			r.must(r.stageBackup(7, fileWith("backup")))
			r.must(r.stageBackup(8, fileWith("other")))
			r.expectStagedFiles("8")
			return r.loadBackup(7, nil)
		},
		"a model that it cannot write": func(r *rig) error {
			r.must(os.RemoveAll(r.Member.Dir))
			return r.loadBackup(7, fileWith("backup"))
		},
		"any model while the server is starting": func(r *rig) error {
			r.Life.Set(lifecycle.State{Phase: lifecycle.Restoring})
			return r.loadBackup(7, fileWith("backup"))
		},
	} {
		simulate(t, "refuses "+name, func(t *testing.T, r *rig) {
			r.start()
			if load(r) == nil {
				t.Error("the load has succeeded")
			}
			r.expectNoNewEpoch()
		})
	}
}

func TestStagedModel(t *testing.T) {
	simulate(t, "is loaded after a crash", func(t *testing.T, r *rig) {
		r.useScratch()
		r.start()
		r.must(r.stageBackup(7, fileWith("backup")))
		r.loadElsewhere(7)

		r.attach()
		r.must(r.Protocol.Enter(r.ctx))
		r.expectEvents("switch", "switch")
		r.expectModel("settled")
		if r.Status.State().Current {
			t.Error("the model counts as current, although others may have mixed since")
		}
	})

	simulate(t, "is loaded before another one displaces it", func(t *testing.T, r *rig) {
		r.start()
		r.must(r.stageBackup(7, fileWith("first")))
		r.loadElsewhere(7)
		r.must(r.stageBackup(8, fileWith("second")))
		r.expectModel("first")
	})

	simulate(t, "is not loaded for another epoch", func(t *testing.T, r *rig) {
		r.start()
		r.must(r.stageBackup(7, fileWith("backup")))
		r.loadElsewhere(8)
		r.must(r.follow())
		r.expectModel("")
	})

	simulate(t, "stays while no checkpoint has it", func(t *testing.T, r *rig) {
		r.start()
		r.switchErr, r.flushErr = errInjected, errInjected
		r.must(r.loadBackup(7, fileWith("first")))
		r.follower().sweep()
		r.must(r.stageBackup(8, fileWith("second")))
		r.expectStagedFiles("7", "8")

		r.flushErr = nil
		r.must(r.stageBackup(9, fileWith("third")))
		r.expectStagedFiles("9")
	})

	simulate(t, "expires", func(t *testing.T, r *rig) {
		r.start()
		r.run()
		pause(stagedExpiry / 2)
		r.must(r.stageBackup(7, fileWith("backup")))
		pause(stagedExpiry / 2)
		r.expectStagedFiles("7")
		pause(stagedExpiry)
		r.expectStagedFiles()
		if r.Staging.Load() {
			t.Error("the model still counts as being in memory")
		}
	})

	simulate(t, "empties no model of its own epoch if it cannot be loaded", func(t *testing.T, r *rig) {
		r.start()
		r.loadElsewhere(7)
		r.must(r.stageBackup(7, fileWith("backup")))
		r.model, r.refusesSwitch = "learned since", true
		r.must(r.follow())
		r.expectModel("learned since")
	})

	simulate(t, "stays in memory on a server without a disk", func(t *testing.T, r *rig) {
		t.Chdir(t.TempDir())
		r.useNoDisk()
		r.start()
		r.must(r.stageBackup(7, fileWith("backup")))
		if files, err := os.ReadDir("."); err != nil || len(files) != 0 {
			t.Errorf("the working directory has %v (%v), want no file", files, err)
		}

		r.must(r.loadBackup(7, nil))
		r.expectModel("backup")
	})

	simulate(t, "is not written to a disk without room for it", func(t *testing.T, r *rig) {
		r.attach()
		file, err := modelfile.Parse(fileWith("backup"))
		r.must(err)
		if r.follower().write(&staged{marker: 7, size: math.MaxInt / 4}, file) == nil {
			t.Error("the write has succeeded")
		}
		r.expectStagedFiles()
	})
}

func TestCheckStaging(t *testing.T) {
	const missing = "a directory without any space"
	if err := CheckStaging(missing, 4<<20); err != nil {
		t.Errorf("a small model was refused: %v", err)
	}
	if CheckStaging(missing, math.MaxInt32) == nil {
		t.Error("a large model was accepted")
	}
}

func TestFailureToSettle(t *testing.T) {
	simulate(t, "refuses the load before its epoch", func(t *testing.T, r *rig) {
		r.useScratch()
		r.mixer.SettleScratch = func(engine.Engine) error { return errInjected }
		r.start()
		r.expectError("LoadBackup", r.loadBackup(7, fileWith("backup")), errInjected)
		r.expectNoNewEpoch()
		r.expectStagedFiles()
	})

	simulate(t, "is only logged after the switch", func(t *testing.T, r *rig) {
		r.mixer.Settle = func() error { return errInjected }
		r.noteLog()
		r.start()
		r.expectError("LoadBackup", r.loadBackup(7, fileWith("backup")), nil)
		r.expectEvents("log ERROR", "log ERROR")
		r.expectModel("backup")
	})
}

func TestSettledFileIsACheckpoint(t *testing.T) {
	simulate(t, "with the configuration after the load", func(t *testing.T, r *rig) {
		const config = testConfig + " after the load"
		r.useScratch()
		r.ConfigFor = func(string) string { return config }
		r.start()
		r.must(r.stageBackup(7, fileWith("backup")))
		r.expectStagedFiles("7-settled")

		got, err := modelfile.Describe(r.follower().stagedPath(7, true))
		r.must(err)
		if got.ID != "checkpoint" || got.Config != config {
			t.Errorf("the file has the id %q and the configuration %q, want a checkpoint with %q", got.ID, got.Config, config)
		}
	})
}

func TestRestartDuringALoad(t *testing.T) {
	for _, tc := range []struct {
		name          string
		damage        func(path string) error // to the staged file
		model, events string
	}{
		{"settles a model that was staged unsettled", func(string) error { return nil }, "backup", "switch, settle"},
		{"empties the model if the staged file is damaged", func(path string) error { return os.Truncate(path, 10) }, "", "log ERROR, clear"},
		{"logs no error if there is no staged file", os.Remove, "", "clear"},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.noteLog()
			r.start()
			r.must(r.stageBackup(7, fileWith("backup")))
			r.loadElsewhere(7)
			r.must(tc.damage(r.follower().stagedPath(7, false)))

			r.attach()
			r.must(r.Protocol.Enter(r.ctx))
			r.expectEvents(tc.events, "switch", "settle", "clear", "log ERROR")
			r.expectModel(tc.model)
		})
	}
}

func TestLostStagedModel(t *testing.T) {
	simulate(t, "is not reported as a damaged file", func(t *testing.T, r *rig) {
		r.start()
		if err := r.loadBackup(7, nil); err == nil || errors.As(err, new(*modelfile.Error)) {
			t.Errorf("LoadBackup returned %v, want an error that does not blame the file", err)
		}
	})
}
