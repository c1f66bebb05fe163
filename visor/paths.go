package visor

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// confinePaths replaces the paths in the options by absolute ones without symbolic
// links. It returns an error if one is neither the default nor in the directories,
// which must have that form, because the servers write files there and use the
// configurations that they find.
func (o *StartOptions) confinePaths(dirs []string) error {
	standard := DefaultStartOptions()
	for _, p := range []struct {
		option string
		value  *string
		asIs   string
	}{
		{"-d", &o.DataDir, standard.DataDir}, {"-l", &o.LogDir, standard.LogDir}, {"-g", &o.LogConfig, standard.LogConfig},
	} {
		if *p.value == p.asIs {
			continue
		}
		path, err := filepath.Abs(*p.value)
		if err == nil {
			path, err = filepath.EvalSymlinks(path)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.option, err)
		}
		if !slices.ContainsFunc(dirs, func(dir string) bool { return isWithin(dir, path) }) {
			return fmt.Errorf("%s: %s is not in a directory that this agent's option --allow names", p.option, activity.Visible(path, maxQuoted))
		}
		*p.value = path
	}
	return nil
}

// isWithin reports whether a path is a directory or in it.
func isWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
