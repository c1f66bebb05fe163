package learner

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
)

func TestCollected(t *testing.T) {
	layout := func(since uint64, ids string) manifest.Layout {
		l := manifest.Layout{Since: since, Tokens: map[string]string{}}
		for _, id := range ids {
			l.Tokens[string(id)] = string(id)
		}
		return l
	}
	for _, c := range []struct {
		name, oldest, away string
		collectedB         uint64
		want               bool
	}{
		{"the only server before others joined", "a", "a", 0, false},
		{"a server that was joining", "a", "c", 0, true},
		{"one of two earlier owners", "ab", "a", 1, true},
		{"the other owner has not collected", "ab", "a", 0, false},
		{"a disk was lost since", "abx", "a", 1, false},
	} {
		m := manifest.Manifest{
			Roster: map[string]manifest.Member{"a": {}, "b": {}, "c": {}},
			Ring: manifest.Ring{
				Copies: 2, Layouts: []manifest.Layout{layout(1, c.oldest), layout(2, "abc")},
				Progress: map[string]manifest.Progress{"a": {Collected: 1}, "b": {Collected: c.collectedB}, "c": {}},
			},
		}
		if got := collected(m, func(id string) bool { return id != c.away }); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
