package folders

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// Models are the files of the wanted models on a machine of "jubatus up". The names of saved files do
// not identify a model, so each name has a directory for them, which stays through promotions. It implements wanted.Saves.
type Models struct {
	Saves string // the parent of the directories for saves
	Base  string // the base directory of the servers' state; see States
	Log   *slog.Logger
}

// idFile has the wanted.Model.FamilyID of the model to which a directory of saves belongs. A state directory gets one when
// another model takes its name.
const idFile = "model-id"

func (m Models) dir(typ, name string) string {
	return filepath.Join(m.Saves, clusterFolder(typ, wanted.Base(name)))
}

// Dir implements wanted.Saves.
func (m Models) Dir(typ, name string) string {
	dir := m.dir(typ, name)
	_ = os.MkdirAll(dir, 0o700) // the server reports that it is missing
	return dir
}

// Claim implements wanted.Saves.
func (m Models) Claim(typ, name, id string) error {
	if err := m.claim(typ, name, id); err != nil || wanted.Side(name) == 0 {
		return err
	}
	return m.adoptSecond(typ, name)
}

// adoptSecond moves the saves of a cluster NAME@2 from the layout of release 1.4.0 to the directory of NAME. If
// the other cluster has saved the same file, both stay where they are.
func (m Models) adoptSecond(typ, name string) (err error) {
	from := filepath.Join(m.Saves, clusterFolder(typ, name))
	names, _ := fs.Glob(os.DirFS(from), "*.jubatus") // the pattern is valid
	for _, file := range names {
		to := filepath.Join(m.dir(typ, name), file)
		if _, missing := os.Lstat(to); missing != nil {
			err = errors.Join(err, os.Rename(filepath.Join(from, file), to))
		}
	}
	return err
}

func (m Models) claim(typ, name, id string) error {
	dir := m.dir(typ, name)
	before, err := os.ReadFile(filepath.Join(dir, idFile))
	if string(before) == id || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil { // the directory belongs to another model, which was deleted while the machine was absent, or replaced by a restore
		if err := errors.Join(m.markStates(typ, name, before), m.markStates(typ, wanted.Rival(name), before)); err != nil {
			return err
		}
		aside := fmt.Sprintf("%s@%d", dir, time.Now().UnixMilli())
		if err := os.Rename(dir, aside); err != nil {
			return err
		}
		m.Log.Warn(fmt.Sprintf("the saves of an earlier model with the name %s were moved to %s. "+
			"They and its state directories in %s stay until you delete them", name, aside, States(m.Base, typ, name)))
	}
	return files.Replace(filepath.Join(m.Dir(typ, name), idFile), []byte(id))
}

// markStates records a model's id in the state directories of its name that have none.
func (m Models) markStates(typ, name string, id []byte) (err error) {
	folder := States(m.Base, typ, name)
	entries, _ := os.ReadDir(folder) // a machine that has never had a server has no folder
	for _, e := range entries {
		if dir := filepath.Join(folder, e.Name()); e.IsDir() && modelID(dir) == "" {
			err = errors.Join(err, files.Replace(filepath.Join(dir, idFile), id))
		}
	}
	return err
}

// modelID returns the content of a directory's idFile, or "".
func modelID(dir string) string {
	id, _ := os.ReadFile(filepath.Join(dir, idFile)) // most directories have no such file
	return string(id)
}

// Erase deletes the state directories of a cluster. Those of other models that have had its name stay: a restore
// may have dropped their record, and then no command has deleted them.
func (m Models) Erase(typ, name string) error {
	states := States(m.Base, typ, name)
	if err := eraseMatches(states, "*", modelID(m.dir(typ, name))); err != nil {
		return err
	}
	_ = os.Remove(states) // succeeds only if the folder is empty
	return nil
}

// EraseSaves implements wanted.Saves. Like Erase, it spares the saves of other models.
func (m Models) EraseSaves(typ, name string) error {
	clusters := wanted.Clusters(name)
	if err := eraseMatches(m.Saves, clusterFolder(typ, clusters[0])+"@*", modelID(m.dir(typ, name))); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(filepath.Join(m.Saves, clusterFolder(typ, clusters[1]))), os.RemoveAll(m.dir(typ, name)))
}

// eraseMatches deletes the entries of a folder that match a pattern, unless they have a model id other than own.
func eraseMatches(folder, pattern, own string) error {
	names, err := fs.Glob(os.DirFS(folder), pattern)
	for _, name := range names {
		path := filepath.Join(folder, name)
		if id := modelID(path); id == "" || id == own {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// AdoptShared moves the saves of release 1.3.0, which all models had in one directory, to the directories of their
// models. A file whose model is deleted or uncertain stays, and no server loads it.
func (m Models) AdoptShared() {
	names, _ := fs.Glob(os.DirFS(m.Saves), "*.jubatus") // the pattern is valid
	for _, name := range names {
		path := filepath.Join(m.Saves, name)
		if info, err := os.Stat(path); err == nil && info.IsDir() { // the directory of a model whose name ends with .jubatus
			continue
		}
		folder, err := m.savedBy(path)
		to := filepath.Join(m.Saves, folder, name)
		if _, missing := os.Lstat(to); err == nil && missing == nil {
			err = errors.New("its model has saved this id again")
		}
		if err == nil {
			err = os.MkdirAll(filepath.Dir(to), 0o700)
		}
		if err == nil {
			err = os.Rename(path, to)
		}
		if err != nil {
			m.Log.Warn(fmt.Sprintf("no model loads %s: %v. Delete it, or move it to the directory TYPE_NAME beside it", path, err))
		}
	}
}

// savedBy returns the clusterFolder of the model that has saved a file. Among the state directories with the file's type
// and port, it chooses the last one that was created before the file. A directory's lock file has its creation time.
func (m Models) savedBy(path string) (folder string, err error) {
	system, err := modelfile.Describe(path)
	if err != nil {
		return "", modelfile.Detailed(err)
	}
	saved, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	address, _, _ := strings.Cut(filepath.Base(path), "_"+system.Type+"_")
	server, err := coord.ParseIdentity(address)
	if err != nil {
		return "", errors.New("no server has saved it")
	}
	folders := filepath.Dir(States(m.Base, "", ""))
	locks, err := fs.Glob(os.DirFS(folders), fmt.Sprintf("%s_*/*_%d/lock", system.Type, server.Port))
	var latest time.Time
	for _, lock := range locks {
		info, err := os.Stat(filepath.Join(folders, lock))
		if err == nil && !info.ModTime().After(saved.ModTime()) && info.ModTime().After(latest) &&
			!leftBefore(filepath.Join(folders, filepath.Dir(lock)), saved.ModTime()) {
			latest = info.ModTime()
			folder, _, _ = strings.Cut(lock, "/")
		}
	}
	if err == nil && folder == "" {
		err = errors.New("the model that has saved it was deleted or has changed")
	}
	return folder, err
}

// leftBefore reports whether the server of a state directory had left its cluster before a time.
func leftBefore(dir string, t time.Time) bool {
	path := filepath.Join(dir, "member.json")
	var card struct{ Leaving bool }
	text, _ := os.ReadFile(path) // without it, the server has not left
	info, err := os.Stat(path)
	return err == nil && json.Unmarshal(text, &card) == nil && card.Leaving && info.ModTime().Before(t)
}
