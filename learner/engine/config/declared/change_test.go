package declared

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// recommended returns the recommended configuration with some members of "columns". It accepts guesses only for supervised types.
func recommended(t *testing.T, columns string) *config.Value {
	t.Helper()
	cfg, err := config.Parse([]byte(`{"edition": 3, "method": "adaptive", "columns": {` + columns + `}}`))
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestConflicts(t *testing.T) {
	const guess, nGrams = `"a": {"kind": "category", "guessed": true}`, `"a": {"kind": "text", "ngrams": true}`
	for _, c := range []struct {
		before, after          string
		classifier, clustering bool // whether the model fits
	}{
		{``, `"a": "category"`, true, true},
		{``, `"a": "ignored"`, true, true},
		{`"a": "ignored"`, `"a": "number"`, true, true},
		{`"a": "number"`, ``, true, true},
		{`"a": "number"`, `"a": {"kind": "number", "guessed": false}`, true, true},
		{`"a": "number"`, `"a": "ignored"`, true, false},
		{`"a": "number"`, `"a": {"kind": "number", "missing": ["-1"]}`, true, false},
		{guess, `"a": {"kind": "category", "guessed": false}`, true, true},
		{guess, `"a": {"kind": "category", "history": true}`, true, false},
		{`"a": {"kind": "category", "history": true}`, `"a": "category"`, true, false},
		{nGrams, `"a": "ignored"`, true, false},
		{guess, `"a": "number"`, false, false},
		{`"a": "number"`, `"a": "weight"`, false, false},
		{`"a": "number"`, `"a": {"kind": "number", "sparse": true}`, false, false},
		{`"a": {"kind": "ignored", "target": true}`, `"a": "category"`, false, false},
		{`"a": "text"`, nGrams, false, false},
		{``, nGrams, false, false},
		{nGrams, `"a": "text"`, false, false},
	} {
		for typ, want := range map[string]bool{"classifier": c.classifier, "clustering": c.clustering} {
			if keys := Conflicts(typ, recommended(t, c.before), recommended(t, c.after)); (len(keys) == 0) != want {
				t.Errorf("%s from {%s} to {%s}: the conflicts are %q", typ, c.before, c.after, keys)
			}
		}
	}
}

func TestMisfits(t *testing.T) {
	columns := mpack.AppendArrayHeader(nil, 4)
	for key, count := range map[string]uint64{"age": 9, "user/age": 9, "sizes[0]": 9, "unseen": 0} {
		columns = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(columns, 4), key), "number")
		columns = mpack.AppendUint(mpack.AppendBool(columns, false), count)
	}

	for after, want := range map[string]struct{ classifier, clustering bool }{
		`"age": "number", "new": "text", "unseen": "set", "user": "category"`: {true, true},
		`"age": "ignored"`:                          {true, false},
		`"user": "ignored"`:                         {true, false},
		`"age": "category"`:                         {false, false},
		`"sizes": "vector"`:                         {false, false},
		`"age": {"kind": "number", "sparse": true}`: {false, false},
	} {
		for typ, fits := range map[string]bool{"classifier": want.classifier, "clustering": want.clustering} {
			if err := Misfits(Added(typ, recommended(t, ``), recommended(t, after)), columns); (err == nil) != fits {
				t.Errorf("%s with {%s}: %v", typ, after, err)
			}
		}
	}
}

func TestIgnoredObjectDropsGuessesOfMembers(t *testing.T) {
	const members = `"user/age": {"kind": "number", "guessed": true}, "users": {"kind": "number", "guessed": true}`
	own := recommended(t, `"user": "ignored"`)
	for learned, want := range map[string][]string{members: {"users"}, members + `, "user": "ignored"`: {"user/age", "users"}} {
		if got := Differences(Resolve(own, recommended(t, learned), true), own); !slices.Equal(got, want) {
			t.Errorf("of {%s}, the model keeps %q", learned, got)
		}
	}
}

// An edited kind does not apply while it is marked as a guess, and a model keeps a declaration that the user has only removed.
func TestUnapplied(t *testing.T) {
	learned := recommended(t, `"a": {"kind": "number", "guessed": true}, "b": "ignored", "c": {"kind": "number", "guessed": true}`)
	own := recommended(t, `"a": {"kind": "ignored", "guessed": true}, "d": "ignored"`)
	if got := Unapplied(own, learned, true); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("%q do not apply", got)
	}
}
