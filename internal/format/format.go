// Package format reports stored data whose format is newer than this program.
package format

import "fmt"

// LaterError is the error for data that a later release has written. They are not damaged, so they
// must be neither repaired nor replaced.
type LaterError struct {
	What    string // the file, or part of a file
	Version uint64 // the format version found
	Known   uint64 // the latest version that this program reads
}

func (e *LaterError) Error() string {
	return fmt.Sprintf("%s has format version %d, and this program reads versions up to %d: it was written by a later release; use that or a newer one",
		e.What, e.Version, e.Known)
}

// Check returns a *LaterError if version is later than known.
func Check(what string, version, known uint64) error {
	if version <= known {
		return nil
	}
	return &LaterError{what, version, known}
}

// CheckMagic is like Check for data that begin with a magic string whose last byte is the version.
// It returns nil if they begin with anything else.
func CheckMagic(what string, data []byte, magic string) error {
	last := len(magic) - 1
	if len(data) <= last || string(data[:last]) != magic[:last] {
		return nil
	}
	return Check(what, uint64(data[last]), uint64(magic[last]))
}
