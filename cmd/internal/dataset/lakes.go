package dataset

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// lakes are the data lake formats, whose folders also hold replaced or deleted rows. A folder is in such a format
// if all its patterns match.
var lakes = []struct {
	name     string
	patterns []string
}{
	{"Delta Lake", []string{"_delta_log"}},
	{"Apache Iceberg", []string{"metadata/*metadata.json*"}},
	{"Apache Hudi", []string{".hoodie"}},
	{"Apache Paimon", []string{"snapshot/snapshot-*", "schema/schema-*"}},
	{"Apache Hive with transactions", []string{"delta_[0-9]*_[0-9]*"}},
	{"Apache Hive with transactions", []string{"base_[0-9]*"}},
}

var errLake = errors.New("whose files also have deleted rows; export it first")

// checkLake returns an error if a folder is a table of one of the lakes.
func checkLake(dir string) error {
	for _, lake := range lakes {
		found := true
		for _, pattern := range lake.patterns {
			matches, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
			found = found && len(matches) > 0
		}
		if found {
			return fmt.Errorf("%s is a table of %s, %w", dir, lake.name, errLake)
		}
	}
	return nil
}

// checkLakeAbove returns an error if a folder is the data or a partition of a table in one of the lakes.
func checkLakeAbove(dir string) error {
	path, err := filepath.Abs(dir)
	for err == nil && isInTable(filepath.Base(path)) {
		path = filepath.Dir(path)
		err = checkLake(path)
	}
	return err
}

// isInTable reports whether a folder with this name can be a part of a table in one of the lakes.
func isInTable(name string) bool {
	partition, _ := filepath.Match("?*=*", name) // the pattern is valid
	return partition || name == "data"
}
