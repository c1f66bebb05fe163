package backup

import (
	"errors"
	"fmt"
	"slices"
)

// partialSuffix ends the name of a backup that lacks models, so that it never replaces a complete one.
const partialSuffix = ".partial"

// incompleteError means that an archive has some models, but lacks others that it should have.
type incompleteError struct {
	missing []Cluster
	causes  error
}

func (e *incompleteError) Error() string { return e.causes.Error() }

func (e *incompleteError) Unwrap() error { return e.causes }

// add records that the model of a cluster could not be saved.
func (e *incompleteError) add(c Cluster, cause error) {
	e.missing = append(e.missing, c)
	e.causes = errors.Join(e.causes, fmt.Errorf("the model of %s: %w", c, cause))
}

// Missing returns the clusters whose models could not be saved, if the backup is partial.
func (a *Archive) Missing() []Cluster { return a.missing }

// checkSaved returns an error if the model with a name is missing from a partial backup. typ may be empty.
func (a *Archive) checkSaved(typ, name string) error {
	meant := func(c Cluster) bool { return c.Name == name && (typ == "" || c.Type == typ) }
	if slices.ContainsFunc(a.missing, meant) {
		return fmt.Errorf("the backup is partial, and lacks the model of %s: use an earlier one", name)
	}
	return nil
}
