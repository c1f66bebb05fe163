package need

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

const dataAdvice = "JUBATUS_TEST_DATA names the folder of the data sets, and docs/internals/quality.md says how to get them"

// Data requires a public data set, and returns its path. Data sets are in the folder
// JUBATUS_TEST_DATA, by default in shared/data beside the repository.
//
// A clone does not have that folder, so its absence skips the test even in CI. An incomplete folder is an error there.
func Data(t testing.TB, name string) string {
	t.Helper()
	folder := cmp.Or(os.Getenv("JUBATUS_TEST_DATA"), filepath.Join(root(t), "..", "shared", "data"))
	if _, err := os.Stat(folder); errors.Is(err, fs.ErrNotExist) {
		if err := recordSkip(t, name); err != nil {
			t.Fatal(err)
		}
		t.Skip("there is no folder " + folder + "; " + dataAdvice)
	}

	path := filepath.Join(folder, name)
	if _, err := os.Stat(path); err != nil {
		Missing(t, "the data set "+path+" is missing; "+dataAdvice)
	}
	return path
}

// recordSkip adds a test and its data set to the file JUBATUS_TEST_SKIPPED, which .ci/run prints at its end.
func recordSkip(t testing.TB, dataSet string) error {
	path := os.Getenv("JUBATUS_TEST_SKIPPED")
	if path == "" {
		return nil
	}

	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	pkg, err := filepath.Rel(root(t), dir)
	if err != nil {
		return err
	}

	// Several packages run at once, so each line is a single appending write.
	list, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(list, "%s: %s needs %s\n", pkg, t.Name(), dataSet)
	return errors.Join(err, list.Close())
}
