package vectors

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// Predict returns the handler of a method that answers a datum, its only
// argument, and keeps both for LearnLater. answer appends the answer, and result
// the method's result.
func Predict[S any](
	store *waiting.Store,
	convert func(d *datum.Datum, v *fv.Vector) error,
	answer func(out []byte, v *fv.Vector, s *S) []byte,
	result func(out []byte, id string, answer []byte) []byte,
) engine.Handler {
	type memory struct {
		engine.Current
		encoded, answer []byte
		attempt         attemptid.ID
		datum           datum.Datum
		vector          fv.Vector
		scratch         S
	}
	return engine.Handle(func(out []byte, m *memory) ([]byte, error) {
		m.answer = answer(m.answer[:0], &m.vector, &m.scratch)
		id := store.AddAttempt(m.attempt, m.encoded, m.answer)
		return result(out, id, m.answer), nil
	}, func(r *mpack.Reader, m *memory) (err error) {
		if m.encoded, err = r.Object(); err != nil {
			return err
		}
		m.attempt = attemptid.In(r.Rest())

		encoded := mpack.NewReader(m.encoded)
		if err := m.datum.Decode(&encoded); err != nil {
			return err
		}
		m.vector.Call = m.Call
		return convert(&m.datum, &m.vector)
	})
}

// LearnLater returns the handler of a method that learns from a datum that
// Predict has answered. Its arguments are the id and the right answer. learn
// also receives the earlier answer, and appends the method's result.
func LearnLater[H, S any](
	store *waiting.Store,
	read func(r *mpack.Reader) (H, error),
	convert func(d *datum.Datum, v *fv.Vector) error,
	learn func(out []byte, head H, answer []byte, d *datum.Datum, v *fv.Vector, s *S) ([]byte, error),
) engine.Handler {
	type memory struct {
		engine.Current
		id      string
		head    H
		answer  []byte
		datum   datum.Datum
		vector  fv.Vector
		scratch S
	}
	return engine.Handle(func(out []byte, m *memory) ([]byte, error) {
		return learn(out, m.head, m.answer, &m.datum, &m.vector, &m.scratch)
	}, func(r *mpack.Reader, m *memory) (err error) {
		m.id, err = r.String()
		return err
	}, func(r *mpack.Reader, m *memory) (err error) {
		if m.head, err = read(r); err != nil {
			return err
		}
		if m.Call.Replaying() {
			store.Replayed(m.id)
		}
		var entry waiting.Entry
		if entry.Data, err = m.Call.Bytes(func() ([]byte, error) {
			entry, err = store.Take(m.id)
			return entry.Data, err
		}); err != nil {
			return err
		}
		if m.answer, err = m.Call.Bytes(func() ([]byte, error) { return entry.Answer, nil }); err != nil {
			return err
		}
		data := mpack.NewReader(entry.Data)
		if err := m.datum.Decode(&data); err != nil {
			return err
		}
		m.vector.Call = m.Call
		return convert(&m.datum, &m.vector)
	})
}
