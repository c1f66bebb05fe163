// Package exit has the exit codes of the commands that call servers.
package exit

import "github.com/jubatus/jubatus-go/internal/wire/outcome"

// Exit codes.
const (
	Usage    = outcome.ExitUsage    // the command line or the data are invalid
	Remote   = outcome.ExitRemote   // the server returned an error
	NoAnswer = outcome.ExitNoAnswer // the server did not answer: unreachable, timeout, connection lost, also behind a proxy
)

// Code returns the exit code for an error.
func Code(err error) int { return outcome.Of(err).Exit }
