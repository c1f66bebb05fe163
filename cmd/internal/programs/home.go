package programs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// home is the folder of "jubatus serve" with the state of a server, its configuration and its saved models.
type home struct {
	path      string
	continues bool // whether the server continues with the existing state
	replaces  bool // whether the server puts the existing state aside instead
}

func (h home) state() string { return filepath.Join(h.path, "state") }

// asideTime is the layout of the time in the name of a folder that --fresh has put aside.
const asideTime = "20060102T150405.000000"

// setAside returns the folders that --fresh has put aside, beginning with the oldest.
func (h home) setAside() []string { return files.Copies(h.path+".2", files.PreviousSuffix) } // the 2 begins the year of a timestamp

// chooseHome returns the folder with the given name, without creating it. If another server uses that folder, this
// server gets one for its port instead, and keeps that from then on.
func chooseHome(name string, port int, fresh bool) (home, error) {
	base, err := files.StateDir()
	if err != nil {
		return home{}, err
	}
	h := home{path: filepath.Join(base, "serve", name)}
	own := home{path: h.path + "-port" + strconv.Itoa(port)}
	if _, err := os.Stat(own.path); err == nil || h.inUse() {
		h = own
	}
	_, err = os.Stat(h.state())
	h.continues = err == nil && !fresh
	h.replaces = err == nil && fresh
	if h.replaces && h.inUse() {
		return h, fmt.Errorf("another server uses %s", h.path)
	}
	return h, nil
}

// checkOutside returns an error if create would move or delete one of the paths.
func (h home) checkOutside(paths ...string) error {
	for _, path := range paths {
		for _, folder := range append(h.setAside(), h.path) {
			_ = resolve(&folder) // a missing folder keeps its path
			if h.replaces && contains(folder, path) {
				return fmt.Errorf("--fresh could remove %s: copy it out of %s first", path, folder)
			}
		}
	}
	return nil
}

// create makes the folder. A folder that it replaces is put aside. That can evict folders that were put aside
// earlier, but only empty ones.
func (h home) create() error {
	if h.replaces {
		aside := h.path + "." + time.Now().UTC().Format(asideTime) + files.PreviousSuffix
		if err := os.Rename(h.path, aside); err != nil {
			return err
		}
		empty := slices.DeleteFunc(h.setAside(), hasOwnModel)
		if err := files.Prune(files.EndingWith(empty, aside), func(string) int64 { return 0 }); err != nil {
			return err
		}
	}
	return os.MkdirAll(h.path, 0o700)
}

// hasOwnModel reports whether a server has learned or saved anything in a folder that was put aside.
func hasOwnModel(path string) bool {
	return home{path: path}.hasLearned() || len(files.Glob(path, "*.jubatus")) > 0
}

// inUse reports whether a server has locked the state directory.
func (h home) inUse() bool { return files.Locked(filepath.Join(h.state(), "lock")) }

// configFile returns a file with the configuration of the model in a state directory. If the directory has no
// model yet, the file has this release's starter configuration.
func (h home) configFile(typ, state string) (string, error) {
	text, continues := storedConfig(typ, state)
	if !continues {
		text, _ = docs.Starter(typ)
	}
	path := filepath.Join(h.path, "config.json")
	if state != h.state() { // servers with other state directories share this folder
		path = filepath.Join(h.path, fmt.Sprintf("config-%.8x.json", sha256.Sum256(text)))
	} else if edited, err := os.ReadFile(path); err == nil && continues {
		if v, err := config.Parse(edited); err == nil && durable.Keeps(typ, string(text), v) {
			return path, nil
		}
	}
	return path, files.Replace(path, text)
}

// storedConfig returns the configuration of the newest readable checkpoint in a state directory. The
// server reports what is wrong with a directory.
func storedConfig(typ, state string) (text []byte, ok bool) {
	if state == noState {
		return nil, false
	}
	stored, ok := checkpoint.Config(state, typ)
	return []byte(stored), ok
}
