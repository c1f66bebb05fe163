package latelabel

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
)

// This file takes over the predictions in default state directories that no server will use again, because they are from
// before a restore or belong to another configuration.

// claim takes over the predictions in the abandoned directories beside the server's own state directory.
func (s *Service) claim(ctx context.Context, state string) {
	cluster := s.server.Cluster
	folder := filepath.Dir(state)
	abandoned := waitingDirs(folder, func(dir string) bool {
		return dir != state && (strings.HasSuffix(dir, ".old") || cluster.Member.Rank(dir) == durable.RankForeign)
	})
	if rival := cluster.endedRival(ctx, folder); rival != "" {
		abandoned = append(abandoned, waitingDirs(rival, func(string) bool { return true })...)
	}

	if err := s.store.Claim(abandoned); err != nil {
		s.server.Log.Warn("some predictions of an earlier state directory take no labels: " + err.Error())
	}
}

// waitingDirs returns the path of the predictions in each abandoned state directory of a folder.
func waitingDirs(folder string, abandoned func(dir string) bool) (paths []string) {
	entries, _ := os.ReadDir(folder) // a folder that cannot be read has no predictions to claim
	for _, e := range entries {
		if dir := filepath.Join(folder, e.Name()); e.IsDir() && abandoned(dir) {
			paths = append(paths, filepath.Join(dir, waitingDir))
		}
	}
	return paths
}

// endedRival returns the folder of a wanted model's second cluster if that cluster no longer exists, as after the restore
// of a backup from before a promotion. Otherwise it returns "". own is the server's folder, whose name ends with the name
// of its cluster.
func (c *Cluster) endedRival(ctx context.Context, own string) string {
	tree := c.Member.Store
	rival := wanted.Rival(tree.Name)
	prefix, named := strings.CutSuffix(own, url.QueryEscape(tree.Name))
	if !c.Wanted || !named {
		return ""
	}

	folder := prefix + url.QueryEscape(rival)
	if _, err := os.Stat(folder); err != nil || !tree.Coordinator.Session().Valid {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	if _, err := coord.ReadConfig(ctx, tree.Coordinator, tree.Type, rival); !errors.Is(err, coord.ErrNoNode) {
		return ""
	}
	return folder
}
