package wanted

import (
	"errors"
	"log/slog"
	"testing"
)

// countedClaims is a Saves that only counts its claims.
type countedClaims struct {
	Saves
	n   int
	err error
}

func (c *countedClaims) Claim(string, string, string) error {
	c.n++
	return c.err
}

func TestSavesAreClaimedOnceForEachModel(t *testing.T) {
	saves := new(countedClaims)
	k := &Reconciler{Saves: saves, Log: slog.New(slog.DiscardHandler)}
	for i, step := range []struct {
		model  Model
		err    error
		claims int
	}{
		{Model{ID: "a"}, errors.New("disk full"), 1},
		{Model{ID: "a"}, nil, 1},
		{Model{ID: "a", Servers: 2}, nil, 0},
		{Model{ID: "b"}, nil, 1},
		{Model{ID: "b", Deleted: true}, nil, 0},
		{Model{ID: "b"}, nil, 1}, // a restore has brought it back
	} {
		*saves = countedClaims{err: step.err}
		k.assignSaveDirs(Record{Models: map[string]Model{"m": step.model}})
		if saves.n != step.claims {
			t.Errorf("step %d: %d claims, want %d", i, saves.n, step.claims)
		}
	}
}
