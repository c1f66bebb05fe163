package recommender

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/search/exact"
	"github.com/jubatus/jubatus-go/learner/search/index/rowstore"
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// users are the similar.Rows of the method "items": the index of "cosine", whose ratings are in a timeline if there is one.
type users struct {
	*exact.Index
	itemsconfig.Options
	env       engine.Env
	originals originals
	timeline  *timeline.Timeline // nil in a model from before release 1.6.0
	quality   *evaluation.Rankings
	evaluates bool // whether quality is reported; the timeline learns from its rehearsals in any case

	// ahead has the users for whom this server knows more events than the MIX result had. The next diff
	// includes their histories even without their rows, which the other owner's rows may have replaced.
	ahead map[string]bool

	learning learning
	received map[string][]timeline.Rating // during a MIX, the rows that the index has accepted; otherwise nil

	limit   uint64 // the model size in bytes at which users are evicted, or 0
	dropped uint64 // users evicted since the start or the last clear
}

// originals is the part of a similar.Index that has the original features.
type originals interface {
	engine.Part
	featureRemover
	Remove(id []byte) bool
	Compact()
	Row(id []byte) (rowstore.Row, bool)
	Zeros(id []byte) int
}

// newUsers returns users that replace the rows of an index.
func newUsers(x *similar.Index, options itemsconfig.Options, evaluates bool, env engine.Env) *users {
	u := &users{
		Index: x.Rows.(*exact.Index), Options: options, env: env,
		originals: x.Parts[len(x.Parts)-2].(originals),
		quality:   evaluation.NewRankings(env),
		evaluates: evaluates,
		ahead:     map[string]bool{},
	}
	u.setTimeline(timeline.New(options.Repeats))
	x.Rows = u
	return u
}

// setTimeline moves the ratings from the index to a timeline of the same rows.
func (u *users) setTimeline(t *timeline.Timeline) {
	u.timeline = t
	u.Points().Delegate(substitute{u})
}

// Remove implements similar.Rows.
func (u *users) Remove(id []byte) bool {
	if u.timed() {
		u.timeline.Remove(string(id))
	}
	return u.Index.Remove(id)
}

// Clear implements similar.Rows.
func (u *users) Clear() {
	u.Index.Clear()
	if u.timed() {
		u.setTimeline(timeline.New(u.Repeats))
	}
	u.quality.Clear()
	clear(u.ahead)
	u.dropped = 0
}

// itemsOf returns the items that the index has for a user, who must exist.
func (u *users) itemsOf(id []byte) timeline.Row {
	row, _ := u.Find(id)
	column := u.Points().Store()
	return func(yield func(string, float64) bool) {
		for item, rating := range column.Values(row) {
			if !yield(column.Name(item), rating) {
				return
			}
		}
	}
}

// ratingsIn returns a copy of the items of a vector, in reused memory that may be nil. Known items share their names with the timeline.
func (u *users) ratingsIn(v *fv.Vector, memory []timeline.Rating) []timeline.Rating {
	ratings := slices.Grow(memory[:0], v.Len())[:v.Len()]
	for i := range ratings {
		ratings[i].Value = v.Value(i)
		if item, known := u.timeline.Feature(v.Key(i)); known {
			ratings[i].Item = u.timeline.Name(item)
		} else {
			ratings[i].Item = string(v.Key(i))
		}
	}
	return ratings
}

// itemsIn returns the items of a vector.
func itemsIn(v *fv.Vector) timeline.Row {
	return func(yield func(string, float64) bool) {
		for i := range v.Len() {
			if !yield(string(v.Key(i)), v.Value(i)) {
				return
			}
		}
	}
}
