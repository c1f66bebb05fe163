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
// nodes in the calling process.
func (n *Node) Open(configuration string) error {
	n.started = n.opts.Now()
	if path := n.opts.ModelPath; path != "" {
		if err := n.startFromModelFile(path, configuration); err != nil {
			return fmt.Errorf("open model %s: %w", path, withErrorDetails(err))
		}
	} else if err := n.buildEngine(newmodel.Config(n.opts.Type, configuration, ""), "configuration", false); err != nil {
		return withErrorDetails(err)
	}
	n.journal = replica.Memory(n.replica)
	if err := n.buildMethodHandlers(startedInProcess); err != nil {
		return err
	}
	n.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	return nil
}

// withErrorDetails returns err with the details that are otherwise only logged.
func withErrorDetails(err error) error {
	if c, ok := errors.AsType[*config.Error](err); ok && len(c.Messages) > 0 {
		return fmt.Errorf("%w: %s", err, strings.Join(c.Messages, "; "))
	}
	return modelfile.Detailed(err)
}
