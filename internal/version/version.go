// Package version has the versions of this program and of what it is compatible
// with.
package version

import (
	"fmt"
	"slices"
)

// Program is the version of this program, as in CHANGELOG.md. It is a constant
// because builds from a checkout without tags, or from an archive, have no
// version in their build information.
const Program = "1.10.0"

// Protocol is the version of the original Jubatus whose protocol, files and
// options this program has. Clients and scripts find it where the original
// reports its own version.
const Protocol = "1.1.1"

// Earlier reports whether a version precedes Program. So does one that is missing.
func Earlier(v string) bool { return Before(v, Program) }

// Before reports whether a version precedes a release. So does one that is missing.
func Before(v, release string) bool { return slices.Compare(parts(v), parts(release)) < 0 }

func parts(v string) []int {
	p := make([]int, 3)
	fmt.Sscanf(v, "%d.%d.%d", &p[0], &p[1], &p[2]) //nolint:errcheck // missing parts are 0
	return p
}
