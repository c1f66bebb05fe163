//go:build !linux

package files

import (
	"errors"
	"os"
)

// createUnnamed fails, because only Linux has files without a name.
func createUnnamed(string) (f *os.File, link func() error, err error) {
	return nil, nil, errors.ErrUnsupported
}
