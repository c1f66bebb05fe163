package outcome

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/service"
)

func TestUnknown(t *testing.T) {
	for text, want := range map[string]bool{
		"Connection reset by peer": true, "request timed out": true, `rpc_server error: "connection closed"`: true,
		"connect error in proxy" + Partial: true, `rpc_server error: "no"` + Partial: true, service.NotLearning + ": sync": true,
		"connect error in proxy": false, `rpc_server error: "no"`: false, "unknown label: Broken pipe": false,
		`rpc_server error: "` + service.NotLearning + service.NotExecuted + `"`: false,
	} {
		if got := Unknown(text); got != want {
			t.Errorf("Unknown(%q) = %v", text, got)
		}
	}
}

func TestPythonKnowsTheTexts(t *testing.T) {
	source, err := os.ReadFile("../../../rpc/python/jubatus/common/client.py")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range append([]string{Partial, service.NotLearning, service.NotExecuted}, losses...) {
		if !strings.Contains(string(source), strconv.Quote(text)) {
			t.Errorf("the Python client lacks %q", text)
		}
	}
}
