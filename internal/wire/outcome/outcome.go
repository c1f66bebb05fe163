// Package outcome finds out from the text of a server's or proxy's error whether its call may have been
// executed. The protocol has no codes for that.
package outcome

import (
	"slices"
	"strings"
	"syscall"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// Partial ends the error of an update that servers other than the one that failed may have executed.
const Partial = "; the call may have been executed"

// losses begin the errors of calls that a server has not answered or confirmed. The Python client has
// the same list.
var losses = []string{
	rpc.ErrTimeout.Error(), rpc.ErrClosed.Error(), "not all servers have confirmed the call", "the model is replaced, but",
	"the call took longer than",
	errno.Text(syscall.ECONNRESET), errno.Text(syscall.EPIPE), errno.Text(syscall.ETIMEDOUT), errno.Text(syscall.ECONNABORTED),
	errno.Text(syscall.EHOSTUNREACH), errno.Text(syscall.ENETUNREACH),
}

// Unquoted returns the text of a server's error without the quotation that a proxy adds.
func Unquoted(text string) string {
	if inner, ok := strings.CutPrefix(text, `rpc_server error: "`); ok {
		return strings.TrimSuffix(inner, `"`)
	}
	return text
}

// Unknown reports whether the call with this error may have been executed.
func Unknown(text string) bool {
	text = Unquoted(text)
	return strings.HasSuffix(text, Partial) ||
		strings.HasPrefix(text, service.NotLearning) && !strings.HasSuffix(text, service.NotExecuted) ||
		slices.ContainsFunc(losses, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
