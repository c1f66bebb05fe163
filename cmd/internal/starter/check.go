package starter

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
)

// Check parses a configuration, and returns an error unless servers of a type can start with it.
func Check(typ string, text []byte) (*config.Value, error) {
	factory, ok := engines.Lookup(typ)
	if !ok {
		return nil, fmt.Errorf("unknown type %q. The types are %s", typ, Types())
	}
	v, err := config.Parse(text)
	if err == nil {
		_, err = factory(v, engine.Env{Now: time.Now, Log: slog.New(slog.DiscardHandler), RemoteConfig: true})
	}
	if c, ok := errors.AsType[*config.Error](err); ok && len(c.Messages) > 0 { // which servers only log
		err = fmt.Errorf("%w: %s", err, strings.Join(c.Messages, "; "))
	}
	return v, err
}
