package python

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/outcometest"
	"github.com/jubatus/jubatus-go/rpc"
)

// raiseEach prints the exception for each line of its input, which is a server's error: a code or a text.
const raiseEach = `
import sys
from jubatus.common.client import _fail
for line in sys.stdin.buffer.read().splitlines():
    try:
        _fail("train", int(line) if line.isdigit() else line)
    except Exception as error:
        print(type(error).__name__)
`

func TestRecordedOutcomes(t *testing.T) {
	need.Tools(t, "python3")
	var input bytes.Buffer
	for _, err := range outcometest.Errors() {
		remote, ok := errors.AsType[*rpc.RemoteError](err)
		if !ok {
			continue
		}
		if code, ok := remote.Code(); ok {
			fmt.Fprintln(&input, code)
		} else {
			fmt.Fprintln(&input, remote)
		}
	}
	python := exec.CommandContext(t.Context(), "python3", "-B", "-E", "-c", raiseEach)
	python.Stdin = &input
	output, err := python.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	raised := strings.Fields(string(output))
	outcometest.Check(t, "python", func(err error) string {
		if _, ok := errors.AsType[*rpc.RemoteError](err); !ok || len(raised) == 0 {
			return "-"
		}
		name := raised[0]
		raised = raised[1:]
		return name
	})
}
