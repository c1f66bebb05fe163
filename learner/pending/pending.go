// Package pending keeps data that have been answered until their right answers
// arrive, so that the model can learn from them then.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package pending

import (
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/learner/internal/base/waiting"
)

// Time is how long the entries of a store from New wait.
const Time = waiting.DefaultTimeout

// ErrUnknown is the error for an id that has no entry.
var ErrUnknown = waiting.ErrUnknown

// Store keeps data with the answers that they got. It may be used concurrently. If there are too many, the
// oldest are dropped.
type Store waiting.Store

// Entry is a datum and its answer, as they are encoded.
type Entry struct{ Data, Answer []byte }

// New returns an empty store. Its ids begin with the name of the server, such as
// 10.0.0.1_9199.
func New(server string, now func() time.Time) *Store {
	return (*Store)(waiting.New(server, now, Time, false))
}

// NewExpiring is like New for entries that expire after another time. The store does not drop
// them: the caller must call Expired after each Add.
func NewExpiring(server string, now func() time.Time, wait time.Duration) *Store {
	return (*Store)(waiting.New(server, now, wait, true))
}

// Issuer returns the name of the server that issued an id.
func Issuer(id string) (server string, ok bool) {
	from, ok := issuer.Of(id)
	return from.Address, ok
}

// Add keeps copies of a datum and its answer, and returns their id, which cannot
// be guessed.
func (s *Store) Add(data, answer []byte) (id string) { return (*waiting.Store)(s).Add(data, answer) }

// Take returns the entry with an id and removes it.
func (s *Store) Take(id string) (Entry, error) {
	e, err := (*waiting.Store)(s).Take(id)
	return Entry{e.Data, e.Answer}, err
}

// Peek returns the entry with an id, which must not be changed, or false if there is none.
func (s *Store) Peek(id string) (Entry, bool) {
	e, ok := (*waiting.Store)(s).Peek(id)
	return Entry{e.Data, e.Answer}, ok
}

// Clear removes all entries.
func (s *Store) Clear() { (*waiting.Store)(s).Clear() }

// Expired removes and returns all entries beyond the limits, and up to n that are too old.
func (s *Store) Expired(n int) (expired []Entry) {
	for _, e := range (*waiting.Store)(s).Expired(n) {
		expired = append(expired, Entry{e.Data, e.Answer})
	}
	return expired
}
