package learner

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Open creates the engine without opening a port, from the text of a
// configuration, from the model at Options.ModelPath, or from both. The methods of
// Server can then be called directly. Use Open instead of Run for standalone
// servers in the calling process.
func (s *Server) Open(configuration string) error {
	s.started = s.opts.Now()
	if path := s.opts.ModelPath; path != "" {
		if err := s.files.startFromModelFile(path, configuration); err != nil {
			return fmt.Errorf("open model %s: %w", path, withErrorDetails(err))
		}
	} else if err := s.model.buildEngine(newmodel.Config(s.opts.Type, configuration, ""), "configuration", false); err != nil {
		return withErrorDetails(err)
	}
	s.model.journal = replica.Memory(s.model.replica)
	if err := s.buildMethodHandlers(startedInProcess); err != nil {
		return err
	}
	s.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	return nil
}

// withErrorDetails returns err with the details that are otherwise only logged.
func withErrorDetails(err error) error {
	if c, ok := errors.AsType[*config.Error](err); ok && len(c.Messages) > 0 {
		return fmt.Errorf("%w: %s", err, strings.Join(c.Messages, "; "))
	}
	return modelfile.Detailed(err)
}
