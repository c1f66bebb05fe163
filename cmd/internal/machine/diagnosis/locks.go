package diagnosis

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// sequenceKeys precedes the path of a lock in the key of its counter; see package coord/etcd.
const sequenceKeys = "/.jubatus/sequence"

// lockProblems returns the problems of locks whose keys were edited, which an external etcd permits.
func lockProblems(ctx context.Context, c coord.Coordinator) (problems []ensemble.Problem, err error) {
	clusters, err := wanted.Configured(ctx, c)
	if err != nil {
		return nil, err
	}
	tree, err := coord.Snapshot(ctx, c, []string{coord.Models, sequenceKeys}, nil)
	if err != nil {
		return nil, err
	}

	for _, cluster := range clusters {
		for _, lock := range []string{coord.ConfigLockPath(cluster.Type, cluster.Name), coord.MasterLockPath(cluster.Type, cluster.Name)} {
			keys, err := blockingKeys(ctx, tree, lock)
			if err != nil {
				return problems, err
			}
			for _, key := range keys {
				problems = append(problems, ensemble.Problem{
					What: fmt.Sprintf("%s/%s: the key %s was written by hand, and blocks a lock", cluster.Type, cluster.Name, key),
					Do:   "etcdctl del " + shell.Quote(key),
				})
			}
		}
	}
	return problems, nil
}

// blockingKeys returns a lock's entries that never expire, and its counter if that is not a number.
func blockingKeys(ctx context.Context, c coord.Coordinator, lock string) (keys []string, err error) {
	entries, err := c.List(ctx, lock, nil)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.Owner == "" {
			keys = append(keys, lock+"/"+e.Name)
		}
	}
	counter, err := c.Get(ctx, sequenceKeys+lock)
	if errors.Is(err, coord.ErrNoNode) {
		return keys, nil
	}
	if err != nil {
		return nil, err
	}
	if _, err := strconv.ParseUint(string(counter.Data), 10, 64); err != nil {
		keys = append(keys, sequenceKeys+lock)
	}
	return keys, nil
}
