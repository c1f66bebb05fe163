package waiting

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// With a default label, a label only marks its prediction, and the model learns each prediction when it expires. If it
// learned labels on arrival, it would see the recent ones without the recent defaults, and overestimate their rate.

// DefaultMember is the member of configurations with the label of the predictions that get none.
const DefaultMember = "default_label"

// Default configures the default label, which predictions get if no label arrives. Labels are encoded as in a call.
type Default struct {
	Label []byte
	// Judge appends the result of the method label for the answer of an entry, or returns why the label is not valid.
	Judge func(out, label, answer []byte) ([]byte, error)
}

// late is the state with which a store learns predictions when they expire.
type late struct {
	Default                    // Label is nil if there is none
	labels   shelf             // labels that wait for their predictions to expire; see labelEntry
	learning map[uint64]string // the ids of the last result of Due by secret, until Finish
	replayed []string          // the ids of the last calls of label in the journal
	seen     labelsSeen
}

// labelEntry returns the entry for the label of a prediction. It has no datum, and its answer is the key and the label.
func labelEntry(key Key, prediction Entry, label []byte) Entry {
	return Entry{Answer: append(key[:], label...), At: prediction.At}
}

func isLabel(e Entry) bool { return len(e.Data) == 0 && len(e.Answer) > len(Key{}) }

// SetDefault gives the store a default label. It must be called before any other method.
func (s *Store) SetDefault(d Default) { s.late.Default = d }

// HasDefault reports whether SetDefault was called.
func (s *Store) HasDefault() bool { return s.late.Label != nil }

// learnsLate reports whether overdue entries are still needed, for a default label or for labels from an earlier configuration.
func (s *Store) learnsLate() bool { return s.HasDefault() || s.late.labels.count() > 0 }

// AwaitExpiring waits while the passing of time cannot change the results of Due and OneSided. It may return earlier.
// Only one goroutine may use it.
func (s *Store) AwaitExpiring(ctx context.Context) {
	s.mu.Lock()
	entries := s.count() + s.inherited.count() + s.late.labels.count()
	expiryMatters := s.learnsLate() || s.late.seen.uniform()
	s.mu.Unlock()

	if entries == 0 || !expiryMatters {
		wait.For(ctx, s.added)
	}
}

// Mark stores a prediction's label until the prediction expires, and appends the result of the method label.
func (s *Store) Mark(out []byte, id string, label []byte) ([]byte, error) {
	s.moving.RLock()
	defer s.moving.RUnlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	key := KeyOf(id)
	now := s.now().UnixNano()
	e, found := s.find(id, s.oldestAt(now), fresh)
	_, marked := s.late.labels.advance(key, never, fresh)
	_, learning := s.late.learning[key.secret()]
	if !found || marked || learning {
		return nil, ErrUnknown
	}
	out, err := s.late.Judge(out, label, e.Answer)
	if err != nil {
		return out, err
	}

	// The label is in another file, which may refuse or lose it. So the prediction records that it needs no default.
	s.find(id, never, settled)
	s.revision.Add(1)
	mark := labelEntry(key, e, label)
	if err := s.keepLabel(key, mark, now); err != nil {
		return out, err
	}

	// A mirror lacks a prediction that is only in memory and older than its feed.
	s.feed.add(key, mark)
	s.feed.add(key, e)
	return out, nil
}

// errNoRoom is the error for a label that would not survive a restart.
var errNoRoom = errors.New(outcome.NotLearningText + ": the disk has no room for the label" + outcome.NotExecuted)

// keepLabel stores the entry of a client's label.
func (s *Store) keepLabel(key Key, e Entry, now int64) error {
	labels := &s.late.labels
	if labels.disk.dir == "" {
		labels.adopt(key, e, now, s.timeout)
		return nil
	}
	if labels.disk.add([]entry{{e, key}}, now, s.timeout) == 0 {
		return errNoRoom
	}
	return nil
}

// noLabel is the label of a prediction that was discarded. Earlier releases do not learn it either, because it is invalid.
const noLabel = "\xc0"

// discardGrace is how much longer than other labels those of Discard are kept. Their attempt may still be on its way.
const discardGrace = 10 * time.Minute

// Discard keeps the model from learning the predictions of the given attempts, even of those that have not arrived yet.
func (s *Store) Discard(attempts []attemptid.ID) {
	if !s.HasDefault() {
		return
	}
	defer wait.Wake(s.added)
	s.mu.Lock()
	defer s.mu.Unlock()

	now := s.now()
	for _, attempt := range attempts {
		key := recordKey(0, uint64(attempt))
		mark := labelEntry(key, Entry{At: now.Add(discardGrace).UnixNano()}, []byte(noLabel))
		s.late.labels.adopt(key, mark, now.UnixNano(), s.timeout)
		s.feed.add(key, mark)
	}
}

// labelOf returns the label that a client has sent for a prediction, or noLabel if it was discarded, or else nil.
func (s *Store) labelOf(key Key) []byte {
	if e, marked := s.late.labels.advance(key, never, fresh); marked {
		return e.Answer[len(key):]
	}

	// Discarding a client's attempt also discards all attempts that a proxy has made for it.
	ofClient := recordKey(0, uint64(attemptid.ID(key.secret()).Numbered(0)))
	if e, marked := s.late.labels.advance(ofClient, never, fresh); marked && string(e.Answer[len(key):]) == noLabel {
		return []byte(noLabel)
	}
	return nil
}

// Lesson is a prediction that the model must learn now, with the arguments for the method label.
type Lesson struct {
	ID     string
	Label  []byte
	Marked bool // whether a client has sent the label
}

// Discarded reports whether the model must not learn the prediction, because no client has received it, its
// label is lost, or it has ended early without one.
func (l Lesson) Discarded() bool { return string(l.Label) == noLabel }

// maxLessons is the maximum number of lessons that share one disk sync.
const maxLessons = 256

// Due returns the oldest predictions that have expired, or for which the store has no room. It returns the same ones until
// Finish is called. Only one goroutine may use these two methods.
//
// For a mirror, these predictions end now. The model must learn them only after the mirror has followed.
func (s *Store) Due() (lessons []Lesson) {
	s.moving.RLock()
	defer s.moving.RUnlock()
	s.mu.Lock()
	defer s.mu.Unlock()

	oldest := s.oldest()
	due := s.dueEntries(oldest)
	if len(due) == 0 {
		s.late.learning = nil
		s.dropOldLabels()
		return nil
	}

	learning := map[uint64]string{}
	for _, e := range due {
		l := s.lessonOf(e, oldest)
		if _, earlier := s.late.learning[e.key.secret()]; !earlier {
			s.feed.end(e.key)
			s.revision.Add(1)
		}
		learning[e.key.secret()] = l.ID
		lessons = append(lessons, l)
	}
	s.late.learning = learning
	return lessons
}

// dropOldLabels removes the labels whose predictions are gone. No prediction may be overdue.
func (s *Store) dropOldLabels() { s.late.labels.drop(s.oldest()-int64(s.timeout), new(losses)) }

// dueEntries returns the next predictions to learn. Without a default label, all with labels are due, and only their keys
// are valid.
func (s *Store) dueEntries(oldest int64) []entry {
	if s.HasDefault() {
		own := s.appendDue(nil, maxLessons, oldest)
		return s.inherited.appendDue(own, maxLessons, oldest)
	}

	due := s.late.labels.appendDue(nil, maxLessons, always)
	for i := range due {
		copy(due[i].key[:], due[i].Answer)
	}
	return due
}

func (s *Store) lessonOf(e entry, oldest int64) Lesson {
	id := s.server.ID(hex.EncodeToString(e.key[:]))
	if label := s.labelOf(e.key); label != nil {
		return Lesson{ID: id, Label: label, Marked: true}
	}

	// A prediction that ends early takes no label anymore, so it must not get the default when it is overdue, either.
	early := e.At > oldest
	if early {
		s.find(id, never, settled)
	}
	if early || e.Settled {
		return Lesson{ID: id, Label: []byte(noLabel), Marked: true}
	}
	return Lesson{ID: id, Label: s.late.Label}
}

// Finish removes predictions that Due has returned, once the journal has them.
func (s *Store) Finish(lessons []Lesson) {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.oldest()
	for _, l := range lessons {
		e, found := s.finish(l.ID)
		if overdue := e.At <= oldest; found && (!l.Marked || !overdue && s.HasDefault()) {
			s.lost.add(1, overdue)
		}
		delete(s.late.learning, KeyOf(l.ID).secret())
	}
}

func (s *Store) finish(id string) (Entry, bool) {
	e, found := s.find(id, never, taken)
	s.late.labels.advance(KeyOf(id), never, taken)
	return e, found
}

// leastReplayed is the minimum number of recent ids that Replayed keeps. It far exceeds the labels that share one sync.
const leastReplayed = 8192

// Replayed records the id of a replayed call of label. A crash or power failure may have happened before the removal of
// its prediction reached the disk, so Open removes the prediction again.
func (s *Store) Replayed(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.late.replayed) == 2*leastReplayed {
		s.late.replayed = slices.Delete(s.late.replayed, 0, leastReplayed)
	}
	s.late.replayed = append(s.late.replayed, id)
}

// labelsSeen describes the labels that a store without a default label has received.
type labelsSeen struct {
	first   []byte
	count   int
	varied  bool
	expired int // predictions that expired or were displaced before the first label
}

// oneSided is the number of identical labels that is unlikely to be chance.
const oneSided = 20

// uniform reports whether many labels have been received, and all were equal.
func (l labelsSeen) uniform() bool { return !l.varied && l.count >= oneSided }

// Note counts an encoded label that the model has learned.
func (s *Store) Note(label []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen := &s.late.seen
	if seen.count == 0 {
		seen.first = bytes.Clone(label)
		seen.expired = s.lost.expired + s.lost.displaced
	}
	seen.count++
	seen.varied = seen.varied || !bytes.Equal(label, seen.first)
	wait.Wake(s.added)
}

// OneSided returns a warning if all labels have been equal while many predictions got none, or else "".
func (s *Store) OneSided() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen := s.late.seen
	if !seen.uniform() {
		return ""
	}
	s.drop(s.oldest())
	unlabeled := s.lost.expired + s.lost.displaced - seen.expired
	if unlabeled < oneSided {
		return ""
	}
	return fmt.Sprintf("all %d calls of label have had the same label, while %d predictions expired without one, so the model overestimates that label. "+
		"If no label means another one, as with clicks, set %q in the configuration (docs/evaluation.md)", seen.count, unlabeled, DefaultMember)
}
