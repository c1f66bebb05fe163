package unshared

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/absent"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// began is when the agent has started the first process of its server.
var began = time.Unix(1_000_000, 0)

// process is a server on ZooKeeper that has a part of its cluster's model. The fields after Server are the state of that model.
type process struct {
	*testing.T
	Server
	client *coordtest.FakeClient
	dir    string // the state directory, if the server gets one
	log    strings.Builder

	restoring, restored, updated bool
	loaded                       string // the path of the last file
	loadErr, saveErr, closeErr   error

	agent bool // whether the server gets a state directory from its agent
}

func newProcess(t *testing.T) *process {
	folder := t.TempDir()
	p := &process{T: t, client: coordtest.NewFake().Open(), dir: filepath.Join(folder, "state")}
	t.Cleanup(func() { p.client.Close() })
	p.must(coord.Prepare(t.Context(), p.client, "graph", "m"))

	log := slog.New(slog.NewTextHandler(&p.log, nil))
	store := manifest.Store{Coordinator: p.client, Type: "graph", Name: "m"}
	p.Server = Server{
		Member:  member.New(member.Options{Store: store, Identity: coord.Identity{Host: "A", Port: 9199}, Log: log}),
		Divided: true, CompatibilityMode: true, DataDir: folder, SavePath: filepath.Join(folder, "part"), Now: time.Now, Log: log,
		Restore: func(func(context.Context) error) {},
		Model: Model{
			Complete: func() bool { return !p.restoring },
			Fresh:    func() bool { return !p.restored },
			Updated:  func() bool { return p.updated },
			Loaded:   func() (string, bool) { return p.loaded, p.loaded != "" },
			Close:    func() error { return p.closeErr },
			Load:     p.load,
			Save:     p.save,
		},
	}
	return p
}

func (p *process) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// persister returns the persister of a process that starts with the present fields.
func (p *process) persister() *Persister {
	p.Helper()
	k := New(p.Server)
	if p.agent && !k.UseAgentState(&statedir.State{Dir: p.dir, Since: began}) {
		p.Fatal("the agent's directory is refused")
	}
	return k
}

func (p *process) load(path string) error {
	if p.loadErr == nil {
		p.loaded = path
	}
	return p.loadErr
}

func (p *process) save(context.Context, string) (string, error) {
	if p.saveErr == nil {
		p.writePart("new", began.Add(time.Hour))
	}
	return p.SavePath, p.saveErr
}

// writePart saves a model that consists of a text, as of a time.
func (p *process) writePart(text string, at time.Time) {
	p.must(modelfile.Write(p.SavePath, files.Private, modelfile.System{ID: text}, mpack.AppendRaw(nil, text)))
	p.must(os.Chtimes(p.SavePath, at, at))
}

// parts returns the texts of the parts that are set aside, the oldest first, and then that of the present part.
func (p *process) parts() (texts []string) {
	for _, path := range append(files.Copies(p.SavePath+".", files.PreviousSuffix), p.SavePath) {
		if system, err := modelfile.Describe(path); err == nil {
			texts = append(texts, system.ID)
		}
	}
	return texts
}

func (p *process) expectParts(want ...string) {
	p.Helper()
	if got := p.parts(); !slices.Equal(got, want) {
		p.Errorf("the saved parts are %q, want %q", got, want)
	}
}

// expectAbandoned checks whether the state directory has been renamed.
func (p *process) expectAbandoned(want bool) {
	p.Helper()
	if aside := files.Glob(p.DataDir, "state.*.old"); (len(aside) > 0) != want {
		p.Errorf("%q are set aside", aside)
	}
}

// recorded returns where the coordination tree says that the server's part is, or "".
func (p *process) recorded() string {
	store := absent.Store{Coordinator: p.client, Type: p.Member.Store.Type, Name: "m"}
	parts, err := store.List(p.Context(), nil)
	p.must(err)
	if len(parts) == 0 {
		return ""
	}
	return parts[0].Path
}

// change is a way in which a process differs from a new one without a state directory.
type change func(*process)

// processWith returns a process after some changes.
func processWith(t *testing.T, changes []change) *process {
	p := newProcess(t)
	for _, c := range changes {
		c(p)
	}
	return p
}

func chosenState(p *process)  { p.State = p.dir }
func agentState(p *process)   { p.agent = true }
func updated(p *process)      { p.updated = true }
func restoring(p *process)    { p.restoring = true }
func undivided(p *process)    { p.Divided = false }
func withManifest(p *process) { p.Member.Epochs = true }

// restored gives the state directory the model of an earlier process.
func restored(p *process) {
	p.restored = true
	p.must(os.MkdirAll(p.dir, 0o700))
	p.must(checkpoint.Write(p.dir, 1, modelfile.System{}, nil, nil))
}

// predecessorsPart saves the part "old", as an earlier process of the agent's server does.
func predecessorsPart(p *process) { p.writePart("old", began.Add(time.Minute)) }

// strangersPart saves the part "old", as another server has done that had the address before the agent's.
func strangersPart(p *process) { p.writePart("old", began.Add(-time.Minute)) }
