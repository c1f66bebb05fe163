package recommender

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack implements vectors.Model.
func (m *model) Pack(b []byte) []byte {
	if m.users == nil {
		return m.Index.Pack(b)
	}
	return m.itemsParts(&timedOriginals{users: m.users}, m.users.DropsUsers).Pack(b)
}

// Unpack implements vectors.Model.
func (m *model) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	u := m.users
	if u == nil {
		return m.Index.Unpack(r, from)
	}

	// The model may have been stored before or after its configuration began to drop users.
	header := *r
	droppedUsers := mpack.Decode(&header).Array() > len(m.Parts)

	timed := &timedOriginals{users: u}
	replace, err := m.itemsParts(timed, droppedUsers).Unpack(r, from)
	if err != nil {
		return nil, err
	}
	return func() {
		replace()
		u.loadTimeline(timed.read, from == engine.FromPeer)
		if from == engine.FromFile {
			u.quality.Restart()
		}
	}, nil
}

// itemsParts returns the parts of a stored model of the method "items".
func (m *model) itemsParts(timed *timedOriginals, dropsUsers bool) engine.Parts {
	parts := slices.Clone(m.Parts)
	parts[len(parts)-2] = timed
	if dropsUsers {
		// Earlier releases expect the unlearner that the configuration names. It can be empty, because it never evicts.
		return unlearner.Parts(unlearner.NewLRU(itemsconfig.MemorySize, nil), parts...)
	}
	return parts
}

// rows yields the ids and items of all users.
func (u *users) rows(yield func(string, timeline.Row) bool) {
	for _, id := range u.All {
		if !yield(string(id), u.itemsOf(id)) {
			return
		}
	}
}

// timedOriginals stores the timeline as a third element of the original data, which earlier releases skip.
type timedOriginals struct {
	users *users
	read  *timeline.Stored // set by Unpack; nil if the model has no timeline
}

// Pack implements engine.Part.
func (p *timedOriginals) Pack(b []byte) []byte {
	header := len(b)
	b = p.users.originals.Pack(b)
	if !p.users.timed() {
		return b
	}

	b[header]++ // a short array's one-byte header contains its length
	return p.users.timeline.Pack(b)
}

// Unpack implements engine.Part.
func (p *timedOriginals) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	again := *r
	if commit, err = p.users.originals.Unpack(r, from); err != nil {
		return nil, err
	}

	d := mpack.Decode(&again)
	d.Fields(nil, nil, func(d *mpack.Decoder) { p.read = timeline.ReadStored(d) })
	return commit, d.Err()
}
