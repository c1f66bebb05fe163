// Package version has the versions of this program and of what it is compatible
// with.
package version

// Program is the version of this program, as in CHANGELOG.md. It is a constant
// because builds from a checkout without tags, or from an archive, have no
// version in their build information.
const Program = "1.4.0"

// Protocol is the version of the original Jubatus whose protocol, files and
// options this program has. Clients and scripts find it where the original
// reports its own version.
const Protocol = "1.1.1"
