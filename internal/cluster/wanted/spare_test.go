package wanted

import (
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/health"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/changes"
)

func TestDispensable(t *testing.T) {
	updates := func(epoch, n uint64) *health.Updates {
		return &health.Updates{Epoch: epoch, Changes: changes.Set{7: n}}
	}
	for name, test := range map[string]struct {
		member              bool
		acknowledged, mixed *health.Updates
		want                bool
	}{
		"all updates are shared":       {true, updates(1, 5), updates(1, 5), true},
		"one is not":                   {true, updates(1, 6), updates(1, 5), false},
		"the model was replaced":       {true, updates(1, 6), updates(2, 0), true},
		"the other one is behind":      {true, updates(2, 5), updates(1, 5), false},
		"it does not say":              {true, nil, updates(1, 5), false},
		"the other one does not say":   {true, updates(1, 0), nil, false},
		"it has never been a member":   {false, nil, nil, true},
		"an update before it was gone": {false, updates(1, 6), updates(1, 5), false},
	} {
		h := Holdings{Reports: health.Reports{
			{ID: "A", Machine: "a", Withdrawn: "a fault", Acknowledged: test.acknowledged},
			{ID: "B", Machine: "b", Mixed: test.mixed},
		}}
		if test.member {
			h.Manifest.Roster = map[string]manifest.Member{"A": {Address: "10.0.0.1:9199", Disk: true}}
		}

		if got := h.Dispensable(Machine{Name: "a", Agent: "10.0.0.1:9198"}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
