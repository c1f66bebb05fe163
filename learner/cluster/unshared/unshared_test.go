package unshared

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
)

// A starting server loads a file only into a new state directory, and an agent's server loads only its own part.
func TestResume(t *testing.T) {
	modelFile := func(p *process) { p.ModelPath = p.SavePath }
	for name, test := range map[string]struct {
		changes []change
		loads   bool
	}{
		"a new directory":              {[]change{chosenState, modelFile}, true},
		"no model file":                {[]change{chosenState, func(p *process) { p.loadErr = os.ErrNotExist }}, false},
		"no directory":                 {[]change{modelFile}, false},
		"a directory with a model":     {[]change{chosenState, modelFile, restored}, false},
		"a cluster with a manifest":    {[]change{chosenState, modelFile, withManifest}, false},
		"an agent, with its part":      {[]change{agentState, predecessorsPart}, true},
		"an agent, without a part":     {[]change{agentState, modelFile}, false},
		"an agent, with another part":  {[]change{agentState, strangersPart}, false},
		"an agent, with a model":       {[]change{agentState, predecessorsPart, restored}, false},
		"an agent, with a broken part": {[]change{agentState, predecessorsPart, func(p *process) { p.loadErr = syscall.EIO }}, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, test.changes)

			p.must(p.persister().Resume())
			if loads := p.loaded == p.SavePath; loads != test.loads {
				t.Errorf("the server loads %q", p.loaded)
			}
		})
	}
}

// A server does not start empty if the file that the user has named cannot be loaded.
func TestResumeFails(t *testing.T) {
	p := processWith(t, []change{chosenState})
	p.ModelPath = p.SavePath
	p.loadErr = os.ErrNotExist

	if err := p.persister().Resume(); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}

// A stopping server saves data that only it has. It overwrites an earlier part only if its model descends from that.
func TestClose(t *testing.T) {
	loaded := func(p *process) { p.loaded = p.SavePath }
	loadedAnother := func(p *process) { p.loaded = "another" }
	for name, test := range map[string]struct {
		changes []change
		want    []string
	}{
		"updates":                         {[]change{updated}, []string{"old", "new"}},
		"no updates":                      {nil, []string{"old"}},
		"it has loaded the part":          {[]change{loaded}, []string{"new"}},
		"it has loaded another file":      {[]change{loadedAnother}, []string{"old", "new"}},
		"a directory of the user":         {[]change{updated, chosenState}, []string{"old"}},
		"MIX carries all data":            {[]change{updated, undivided}, []string{"old"}},
		"a handover carries its data":     {[]change{updated, withManifest}, []string{"old"}},
		"an agent, with updates":          {[]change{agentState, updated}, []string{"old", "new"}},
		"an agent, without updates":       {[]change{agentState}, []string{"old"}},
		"an agent, after a restart":       {[]change{agentState, restored}, []string{"old", "new"}},
		"an agent, while it is restoring": {[]change{agentState, restored, restoring}, []string{"old"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, test.changes)
			strangersPart(p)

			p.must(p.persister().Close(t.Context()))
			p.expectParts(test.want...)
		})
	}
}

// An earlier part that cannot be set aside is not overwritten.
func TestCloseKeepsAPartThatCannotMove(t *testing.T) {
	p := processWith(t, []change{updated, strangersPart})
	k := p.persister()
	occupied := p.SavePath + "." + k.file.stamp() + files.PreviousSuffix
	p.must(os.Mkdir(occupied, 0o700))

	p.must(k.Close(t.Context()))
	p.expectParts("old")
}

// Close fails if the user's directory lacks updates. An agent's directory is then abandoned, but only if the saved part replaces it.
func TestCloseWithAFailingDirectory(t *testing.T) {
	for name, test := range map[string]struct {
		state             change
		saveErr, closeErr error
		want              error
		abandoned         bool
	}{
		"of the user":            {chosenState, nil, syscall.ENOSPC, syscall.ENOSPC, false},
		"of an agent":            {agentState, nil, syscall.ENOSPC, nil, true},
		"the part fails, too":    {agentState, syscall.ENOSPC, syscall.ENOSPC, nil, false},
		"the directory is right": {agentState, nil, nil, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, []change{test.state, restored})
			p.saveErr = test.saveErr
			p.closeErr = test.closeErr

			if err := p.persister().Close(t.Context()); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			p.expectAbandoned(test.abandoned)
		})
	}
}

// The processes of an agent's server overwrite the part from which their directory descends, and no other.
func TestPartThroughRestarts(t *testing.T) {
	resume := func(p *process) { p.must(p.persister().Resume()) }
	stop := func(p *process) { p.must(p.persister().Close(p.Context())) }
	for name, test := range map[string]struct {
		earlier []change // what the process before has done
		want    []string
	}{
		"it has loaded the part":   {[]change{resume}, []string{"new"}},
		"it has saved the part":    {[]change{restored, stop}, []string{"old", "new"}},
		"it has failed to load it": {[]change{func(p *process) { p.loadErr = syscall.EIO }, resume, restored}, []string{"old", "new"}},
		"it has failed to save it": {[]change{func(p *process) { p.saveErr = syscall.EIO }, restored, stop}, []string{"old", "new"}},
		"another server has saved since": {[]change{resume, restored, func(p *process) {
			p.writePart("other", began.Add(2*time.Minute))
		}}, []string{"other", "new"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, append([]change{agentState, predecessorsPart}, test.earlier...))
			p.loaded = ""
			p.updated = false
			p.saveErr = nil

			stop(p)
			p.expectParts(test.want...)
		})
	}
}

// A backup learns where a server's part stays while the server is away. The user is warned if no state directory has it.
func TestAnnounceAndReport(t *testing.T) {
	const nowhere, directory, file = "", "state", "part"
	const memory, restart, lost = "only in memory", "start it again", "is lost"
	active := func(host string) change {
		return func(p *process) {
			store := p.Member.Store
			p.must(coord.Prepare(p.Context(), p.client, store.Type, "m"))
			path := coord.ActivePath(store.Type, "m", coord.Identity{Host: host, Port: 9199})
			p.must(coord.CreateDirs(p.Context(), p.client, coord.ActivesPath(store.Type, "m"), path))
		}
	}
	stat := func(p *process) { p.Member.Store.Type = "stat" }
	for name, test := range map[string]struct {
		changes          []change
		running, stopped string // the base name of the recorded path
		warning          string
	}{
		"a directory of the user":      {[]change{chosenState}, directory, directory, restart},
		"no servers of the original":   {[]change{chosenState, func(p *process) { p.CompatibilityMode = false }}, nowhere, nowhere, restart},
		"no directory":                 {[]change{updated}, nowhere, file, memory},
		"no directory and no data":     {nil, nowhere, nowhere, memory},
		"a directory of an agent":      {[]change{agentState, updated}, nowhere, file, ""},
		"no part, and a directory":     {[]change{undivided, chosenState}, nowhere, nowhere, ""},
		"no part, and another server":  {[]change{undivided, updated, active("B")}, nowhere, nowhere, ""},
		"no part, and no other server": {[]change{undivided, active("A")}, nowhere, nowhere, lost},
		"statistics, which MIX lacks":  {[]change{undivided, stat, active("B")}, nowhere, nowhere, lost},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, test.changes)
			k := p.persister()
			expect := func(when, want string) {
				if got := strings.TrimPrefix(p.recorded(), p.DataDir+"/"); got != want {
					t.Errorf("%s, the record is %q, want %q", when, got, want)
				}
			}

			k.Announce(t.Context())
			expect("while it runs", test.running)
			k.Report()
			expect("after it has stopped", test.stopped)

			for _, warning := range []string{memory, restart, lost} {
				if warns := strings.Contains(p.log.String(), warning); warns != (warning == test.warning) {
					t.Errorf("the log has %q: %t", warning, warns)
				}
			}
		})
	}
}
