package starter

import (
	"fmt"
	"log/slog"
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
	return v, err
}
