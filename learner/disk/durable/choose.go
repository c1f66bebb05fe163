package durable

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
)

// Rank is how well a state directory suits a server.
type Rank uint8

const (
	RankUnknown  Rank = iota // the directory has no cached manifest
	RankForeign              // the directory belongs to another cluster
	RankFormer               // the directory's server is not in the roster
	RankEnrolled             // the directory's server is in the roster
)

// The default state directories of a cluster's servers on one machine share a folder. Each is named after the address
// of the server that used it last. A server's identity comes from the contents of its directory, not from its address,
// so a server can take over a directory that is named after another address.

// retiredSuffix ends the name of a directory that was set aside, and that no server uses anymore.
const retiredSuffix = ".old"

// chooseAndLock locks the state directory. If Options.Default is set, which means that the user has not chosen the
// directory, it may first take over an unused one that another server on this machine has left, by renaming it.
func (d *stateDirectory) chooseAndLock() error {
	if !d.Default {
		return d.createAndLock()
	}
	folder := filepath.Dir(d.Dir)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("create the state directory: %w", err)
	}

	// Lock the folder, so that two starting servers do not take over the same directory.
	choosing, err := lockDir(folder, os.O_CREATE)
	if errors.Is(err, files.ErrLocked) {
		return errors.New("another server is choosing its directory")
	}
	// After any other error, continue without the lock, because a full disk may have no room for the lock file.
	if err == nil {
		defer choosing.Close()
	}
	own := d.rankForTakeover(d.Dir)
	if _, err := os.Stat(d.Dir); errors.Is(err, fs.ErrNotExist) {
		d.takeOverUnusedDir(false)
		return d.createAndLock()
	}
	held, err := lockDir(d.Dir, os.O_CREATE)
	if err != nil {
		// Let createAndLock report the failure, because it has a clearer error message.
		return d.createAndLock()
	}
	switch own {
	case RankForeign:
		var to, until string
		to, until, err = d.renameAsRetired()
		if err == nil {
			d.Log.Warn("the state directory belongs to another cluster with the same name, and was moved to " + to + ". Its files stay " + until + ". " + d.recoveryAdviceText())
			d.takeOverUnusedDir(false)
		}
	case RankUnknown, RankFormer:
		d.takeOverUnusedDir(true)
	}
	if err := errors.Join(err, held.Close()); err != nil {
		return fmt.Errorf("set aside the state directory of another cluster: %w", err)
	}
	return d.createAndLock()
}

func (d *stateDirectory) recoveryAdviceText() string {
	if d.Service.Divided {
		return "To use its model, write it and those of the other servers to files with jubatus journal --output, and load them all with one jubatus cluster load"
	}
	return "To use its model, write it to a file with jubatus journal --output, and load that with jubatus cluster load"
}

// rankForTakeover rates how suitable dir, an existing default state directory, is for this server to take over. If
// Options.Rank cannot tell, as for directories that the old release e1f43a6 (a commit hash) has written, it judges by
// the cluster id in the lock file.
func (d *stateDirectory) rankForTakeover(dir string) Rank {
	if d.Rank != nil {
		if r := d.Rank(dir); r != RankUnknown {
			return r
		}
	}
	switch readClusterID(dir) {
	case "":
		return RankUnknown
	case d.ID:
		return RankFormer
	}
	return RankForeign
}

// takeOverUnusedDir takes over the state directory of a server that is not running. It prefers the directory of a
// server in the roster, the list of members in the cluster's manifest, and then the most recently written one.
//
// swap is set if this server already has a directory, but one that belongs to no server in the roster. That directory
// is only exchanged for one that does.
func (d *stateDirectory) takeOverUnusedDir(swap bool) {
	folder := filepath.Dir(d.Dir)
	all, _ := listStateDirs(folder) //nolint:errcheck // createAndLock reports an unusable folder
	ranks := map[string]Rank{}
	for _, info := range all {
		ranks[info.Name()] = d.rankForTakeover(filepath.Join(folder, info.Name()))
	}
	slices.SortStableFunc(all, func(a, b fs.FileInfo) int { return cmp.Compare(ranks[b.Name()], ranks[a.Name()]) })
	for _, info := range all {
		// A former member's directory is better than none, but no better than the one that a swap would give up.
		rank := ranks[info.Name()]
		replacesMissingDir := rank == RankFormer && !swap
		suitable := rank == RankEnrolled || replacesMissingDir

		if suitable && d.takeOverDirIfUnlocked(filepath.Join(folder, info.Name()), swap) {
			d.Log.Info(fmt.Sprintf("this server continues with the state of %s, which does not run", info.Name()))
			return
		}
	}
}

// takeOverDirIfUnlocked renames dir to d.Dir, unless another process has locked dir, and reports whether it has done
// so. If swap is set, d.Dir already exists, and the two directories exchange their names.
func (d *stateDirectory) takeOverDirIfUnlocked(dir string, swap bool) bool {
	f, err := lockDir(dir, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	if !swap {
		return os.Rename(dir, d.Dir) == nil
	}
	between := d.Dir + "." + formatDirTime(d.Now())
	if os.Rename(d.Dir, between) != nil {
		return false
	}
	if os.Rename(dir, d.Dir) != nil {
		dir = d.Dir
	}
	return os.Rename(between, dir) == nil && dir != d.Dir
}

// listStateDirs returns the state directories in folder that are not retired, the most recently written first.
func listStateDirs(folder string) (all []fs.FileInfo, err error) {
	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.IsDir() && !strings.HasSuffix(e.Name(), retiredSuffix) {
			all = append(all, info)
		}
	}
	slices.SortFunc(all, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	return all, err
}

// renameAsRetired renames the state directory, so that no server uses it anymore. It returns the new path, and a phrase
// for the log that says how long it is kept. The first retired directory is never deleted, and later ones expire as
// package retention decides.
func (d *stateDirectory) renameAsRetired() (path, until string, err error) {
	first := d.Dir + retiredSuffix
	if _, err := os.Lstat(first); errors.Is(err, fs.ErrNotExist) {
		return first, "until you delete them", os.Rename(d.Dir, first)
	}

	const suffix = files.PreviousSuffix + retiredSuffix
	path = d.Dir + "." + formatDirTime(d.Now()) + suffix
	if err := os.Rename(d.Dir, path); err != nil {
		return "", "", err
	}
	copies := files.EndingWith(files.Copies(d.Dir+".", suffix), path)
	if err := files.Prune(copies, files.DirSize); err != nil {
		d.Log.Warn("cannot delete the older state directories: " + err.Error())
	}
	return path, files.PruneRule, nil
}

// replaceWithEmpty retires the directory, whose model does not fit the configuration as reason says, and creates an
// empty one.
func (d *stateDirectory) replaceWithEmpty(reason *configMismatchError) error {
	// The deferred call closes the old directory's lock, because d.lock is evaluated here, before createAndLock
	// replaces it.
	defer d.lock.Close()
	old, until, err := d.renameAsRetired()
	if err == nil {
		err = d.createAndLock()
	}
	if err == nil {
		err = d.Locked()
	}
	if err != nil {
		return fmt.Errorf("replace the model of another configuration: %w", err)
	}
	d.Log.Warn(fmt.Sprintf("this server begins with an empty model, because the one on its disk was learned with another configuration: %s%s. "+
		"Its files are in %s %s. %s", strings.Join(strings.Fields(reason.text), " "), reason.adjustableParametersHint(), old, until, d.recoveryAdviceText()))
	if dir := d.findCompatibleRetiredDir(); dir != "" {
		d.Log.Warn("the last model that was learned with this configuration is in " + dir + ". " + d.recoveryAdviceText())
	}
	return nil
}

// findCompatibleRetiredDir returns the latest retired directory in the folder whose model fits this cluster and
// configuration, or "". It prefers those that had this server's address.
func (d *stateDirectory) findCompatibleRetiredDir() (found string) {
	folder := filepath.Dir(d.Dir)
	entries, _ := os.ReadDir(folder) //nolint:errcheck // an unreadable folder has no match
	var best []int64
	for _, e := range entries {
		dir := filepath.Join(folder, e.Name())
		if !strings.HasSuffix(dir, retiredSuffix) || d.rankForTakeover(dir) == RankForeign {
			continue
		}
		list, err := checkpoint.List(dir)
		if err != nil || len(list) == 0 {
			continue
		}
		last, err := checkpoint.Describe(dir, list[0])
		order := []int64{0, last.Time}
		if strings.HasPrefix(dir, d.Dir+".") {
			order[0] = 1
		}
		if err == nil && Keeps(d.Service.Type, last.Config, d.Config) && slices.Compare(order, best) > 0 {
			found, best = dir, order
		}
	}
	return found
}
