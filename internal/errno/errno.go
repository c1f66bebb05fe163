// Package errno formats errors of the operating system like the C library, as
// clients and scripts expect.
package errno

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"strings"
	"syscall"
)

// Text returns the text of an error without the operation and the path. For a
// system error it is that of the C library, such as "Permission denied".
func Text(err error) string {
	var errno syscall.Errno
	var path *fs.PathError
	switch {
	case errors.As(err, &errno):
		text := errno.Error() // differs from the C library's text only in the first letter's case
		return strings.ToUpper(text[:1]) + text[1:]
	case errors.As(err, &path):
		return path.Err.Error()
	default:
		return err.Error()
	}
}

// Network returns why a connection or a request has failed, such as "connection refused", for messages that
// name the address themselves.
func Network(err error) string {
	var errno syscall.Errno
	var request *url.Error
	switch {
	case os.IsTimeout(err):
		return "timeout"
	case errors.As(err, &errno):
		return errno.Error()
	case errors.As(err, &request):
		return request.Err.Error()
	default:
		return err.Error()
	}
}
