package unshared

import (
	"context"
	"os"
	"testing"

	"github.com/jubatus/jubatus-go/internal/statedir"
)

// A server does without an agent's directory that it cannot create.
func TestUnusableAgentState(t *testing.T) {
	p := newProcess(t)
	p.must(os.WriteFile(p.dir, nil, 0o600))
	k := New(p.Server)

	if k.UseAgentState(&statedir.State{Dir: p.dir}) || k.Supervised() {
		t.Error("a file is accepted as the state directory")
	}
	p.expectAbandoned(false)
}

// After a failed restore, the next process of an agent starts empty: it gets neither the directory nor an outdated part.
func TestRestoreFailed(t *testing.T) {
	for name, test := range map[string]struct {
		changes          []change
		stopping         bool
		abandoned, moved bool // whether the directory and the part are set aside
	}{
		"its own part":            {changes: []change{agentState, predecessorsPart}, abandoned: true, moved: true},
		"another server's part":   {changes: []change{agentState, strangersPart}, abandoned: true},
		"the server is stopping":  {changes: []change{agentState, predecessorsPart}, stopping: true},
		"a directory of the user": {changes: []change{chosenState, predecessorsPart}},
	} {
		t.Run(name, func(t *testing.T) {
			p := processWith(t, append(test.changes, restored))
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if test.stopping {
				cancel()
			}

			p.persister().RestoreFailed(ctx)

			p.expectAbandoned(test.abandoned)
			p.expectParts("old")
			if _, err := os.Stat(p.SavePath); (err != nil) != test.moved {
				t.Errorf("a look at the part returns %v", err)
			}
		})
	}
}
