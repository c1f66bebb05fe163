// Package exit has the exit codes of the commands that call servers.
package exit

import (
	"errors"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/rpc"
)

// Exit codes.
const (
	Usage    = 1 // the command line or the data are invalid
	Remote   = 2 // the server returned an error
	NoAnswer = 3 // the server did not answer: unreachable, timeout, connection lost, also behind a proxy
)

// Code returns the exit code for an error.
func Code(err error) int {
	var remote *rpc.RemoteError
	var lost *rpc.CallError
	switch {
	case errors.As(err, &remote) && outcome.Unknown(remote.Error()):
		return NoAnswer
	case remote != nil:
		return Remote
	case errors.As(err, &lost):
		return NoAnswer
	default:
		return Usage
	}
}
