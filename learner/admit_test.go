package learner

import (
	"errors"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// endingReplay is a journal whose replay ends after it has reported its progress once.
type endingReplay struct {
	replica.Journal
	progress error
}

func (j *endingReplay) Ready() (err error) {
	err, j.progress = j.progress, nil
	return err
}

func TestRefusalAtTheEndOfReplay(t *testing.T) {
	s := &admission{model: &servedModel{journal: &endingReplay{progress: errors.New(service.Restoring)}}}
	for _, want := range []string{service.Restoring, service.NotReady} {
		if err := s.refusalError(&service.Method{}, &lifecycle.State{Phase: lifecycle.Restoring}); !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %q, want %q", err, want)
		}
	}
}
