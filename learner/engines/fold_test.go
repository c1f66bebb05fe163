package engines_test

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A master folds diffs without the model's lock, while the model may be cleared or replaced. The race detector shows a fold that reads it.
func TestFoldsNeedNoLock(t *testing.T) {
	for _, path := range goldentest.Glob(t, "../../docs/examples/*/*.json") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		factory, _ := engines.Lookup(filepath.Base(filepath.Dir(path)))
		env := goldentest.Env(true)
		env.Peers = engine.Alone{}
		e := goldentest.Build(t, factory, string(text), env)

		var master sync.WaitGroup
		for _, m := range e.Mixables() {
			diff := mpack.NewReader(m.Diff(nil))
			master.Go(func() {
				if err := m.NewFold().Add(&diff); err != nil {
					t.Errorf("%s: %v", path, err)
				}
			})
		}

		goldentest.Load(t, e, e.Pack(nil), engine.FromFile)
		if _, err := goldentest.InProcess(e)("clear", mpack.AppendArrayHeader(nil, 0)); err != nil {
			t.Errorf("%s: %v", path, err)
		}
		master.Wait()
	}
}
