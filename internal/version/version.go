// Package version has the versions of this program and of what it is compatible
// with.
package version

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Program is the version of this program, as in CHANGELOG.md. It is a constant
// because builds from a checkout without tags, or from an archive, have no
// version in their build information.
const Program = "1.11.0"

// Protocol is the version of the original Jubatus whose protocol, files and
// options this program has. Clients and scripts find it where the original
// reports its own version.
const Protocol = "1.1.1"

// OldestPeer is the earliest release that can run in one cluster with Program.
const OldestPeer = "1.10.0"

// TooOldRemedy says how to upgrade a cluster that has a release before OldestPeer.
const TooOldRemedy = "upgrade the running cluster to " + OldestPeer + " first, or stop all its nodes and start them with " + Program

// ErrTooOld is the kind of the errors of CheckPeer.
var ErrTooOld = errors.New("this release, " + Program + ", can only run beside " + OldestPeer + " or later")

// CheckPeer returns an error that says what to do if a release precedes OldestPeer. A missing release counts as too
// old. peer names what runs it, such as "the machine NAME".
func CheckPeer(peer, release string) error {
	if !Before(release, OldestPeer) {
		return nil
	}
	return fmt.Errorf("%s runs %s, and %w: %s", peer, cmp.Or(release, "an earlier release"), ErrTooOld, TooOldRemedy)
}

// Earlier reports whether v precedes Program. A missing version counts as earlier.
func Earlier(v string) bool { return Before(v, Program) }

// Before reports whether v precedes release. A missing version counts as earlier.
func Before(v, release string) bool { return slices.Compare(parts(v), parts(release)) < 0 }

func parts(v string) []int {
	p := make([]int, 3)
	fmt.Sscanf(v, "%d.%d.%d", &p[0], &p[1], &p[2]) //nolint:errcheck // missing parts are 0
	return p
}
