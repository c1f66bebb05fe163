package visor

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// confinePaths makes the paths in o absolute and resolves their symbolic links. It returns an error if a path is
// neither the default nor within dirs, which must be resolved in the same way. Otherwise a caller could make servers
// write and read files anywhere.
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
			return fmt.Errorf("%s: %s is not in a directory that this agent's option --allow names", p.option, activity.Visible(path, maxQuotedLength))
		}
		*p.value = path
	}
	return nil
}

// isWithin reports whether path is dir or lies below it.
func isWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
