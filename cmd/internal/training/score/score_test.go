package score

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

func TestLabelResults(t *testing.T) {
	s := New("classifier")
	for _, pair := range strings.Fields("aa aa ab ba cb") {
		s.Add(examples.Truth{Label: pair[:1]}, estimator.Answer{Label: pair[1:]})
	}
	var b strings.Builder
	s.WriteLabels(&b)
	if want := "  a      3     66.7 %  66.7 %\n  b      1     0.0 %   0.0 %\n  c      1     0.0 %   never answered\n"; !strings.HasSuffix(b.String(), want) {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
}
