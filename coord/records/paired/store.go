package paired

import (
	"context"
	"encoding/json"
	"errors"
	"path"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// Method returns the present Tally of a proxy, as JSON in a raw. Its argument is the trial.
const Method = "get_trial"

// Text returns the tally as JSON.
func (t *Tally) Text() []byte {
	text, _ := json.Marshal(t) // all its numbers are finite
	return text
}

// Record stores the encoded tally of one proxy incarnation for the named model.
func Record(ctx context.Context, c coord.Coordinator, name, run string, text []byte) error {
	dir := wanted.TalliesPath(name)
	_, err := c.Set(ctx, dir+"/"+run, text)
	if !errors.Is(err, coord.ErrNoNode) {
		return err
	}
	if err := coord.CreateDirs(ctx, c, path.Dir(dir), dir); err != nil {
		return err
	}
	_, err = c.Create(ctx, dir+"/"+run, text, coord.Persistent)
	return err
}

// Recorded returns the stored tallies of a pair's trial, by proxy incarnation.
func Recorded(ctx context.Context, c coord.Coordinator, pair wanted.Pair) (map[string]Tally, error) {
	nodes, err := c.List(ctx, wanted.TalliesPath(pair.Name), nil)
	all := map[string]Tally{}
	for _, n := range nodes {
		var t Tally
		if json.Unmarshal(n.Data, &t) == nil && t.Trial == pair.Trial {
			all[t.Incarnation] = t
		}
	}
	return all, err
}
