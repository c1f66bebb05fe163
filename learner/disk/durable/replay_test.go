package durable

import (
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// mixing is the option for a server of a cluster whose MIX appends its result to the notes.
func mixing(o *Options) {
	inCluster(o)
	n := o.Engine.(*notes)
	put := func(result []byte, _ bool) (bool, error) {
		n.text += string(result)
		return true, nil
	}
	o.Mixing = func(engine.Engine) Mixing { return Mixing{Send: func() {}, Put: put} }
}

// mix adds and commits the result of a MIX that has the server's diff.
func (s *server) mix(result string) {
	s.addResult(result)
	succeed(s.t, s.Commit())
}

// addResult is like mix without the commit.
func (s *server) addResult(result string) {
	s.locked(func() {
		before := *s.Version
		s.Version.Name++
		s.notes.text += result
		s.Mixed([]byte(result), true, before)
	})
}

// checkpointNow writes a checkpoint without waiting for the end of a MIX.
func (s *server) checkpointNow() {
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	succeed(s.t, s.writeCheckpointIfChanged(s.t.Context()))
}

// The result of a MIX is replayed only on the model to which it belongs.
func TestReplayOfMix(t *testing.T) {
	for name, test := range map[string]struct {
		between func(*server) // the diff and the result
		want    string
	}{
		"nothing":                   {func(*server) {}, "a+"},
		"an update":                 {func(s *server) { s.push("b") }, "ab+"},
		"a checkpoint":              {(*server).checkpointNow, "a"},
		"a model without a record":  {func(s *server) { s.locked(func() { *s.Version = changes.ModelVersion{Name: 7} }) }, "a"},
		"an epoch without a record": {func(s *server) { s.locked(func() { *s.Version = changes.ModelVersion{Epoch: 7} }) }, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openServer(t, newDir(t), mixing)
			s.push("a")
			s.Sent()
			test.between(s)
			s.mix("+")

			expectModel(t, s.crash(), test.want, mixing)
		})
	}
}

// A checkpoint in the middle of a MIX does not say what was sent. So Flush writes another one after the result.
func TestFlushAfterInterruptedMix(t *testing.T) {
	s := openServer(t, newDir(t), mixing)
	s.Sent()
	s.checkpointNow()
	s.mix("+")

	succeed(t, s.Flush(t.Context()))
	expectModel(t, s.crash(), "+", mixing)
}

// Another process writes its checkpoint before a MIX whose result is not in the journal yet.
func TestRepeatStopsAtAnOpenMix(t *testing.T) {
	s := openServer(t, newDir(t), mixing)
	s.Sent()
	s.mix("+")
	s.push("a")
	s.Sent()
	s.push("b")

	other := newServer(t, s.crash(), mixing)
	if err := other.Replay(t.Context()); err != nil || other.notes.text != "+a" {
		t.Errorf("the checkpoint has %q: %v", other.notes.text, err)
	}
}

// Updates from before a clear return neither after a restart, nor when the server takes the model of another one.
func TestClearedUpdatesStayCleared(t *testing.T) {
	const epoch = 7
	s := openServer(t, newDir(t), inCluster)
	s.push("a")
	succeed(t, s.Clear(t.Context(), epoch))
	s.push("b")

	next := openServer(t, s.crash(), inCluster)
	if version := next.replica.Current(); next.notes.text != "b" || version.Epoch != epoch {
		t.Errorf("the restored model is %q, in epoch %d", next.notes.text, version.Epoch)
	}

	_, err := next.Take(t.Context(), func() { next.locked(func() { next.notes.text = "other:" }) })
	if err != nil || next.notes.text != "other:b" {
		t.Errorf("the model that was taken is %q: %v", next.notes.text, err)
	}
}
