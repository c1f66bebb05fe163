// Package configs checks the types and configurations of models, and explains what is wrong with them.
package configs

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/service"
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
	return v, Explain(err)
}

// Explain returns a configuration or file error with the details that servers only log, but without the
// original's exception names. It returns other errors unchanged.
func Explain(err error) error {
	if file, ok := errors.AsType[*config.FileError](err); ok && file.Cause != nil {
		return fmt.Errorf("%s: %s", file.Path, errno.Text(file.Cause))
	}
	switch c, ok := errors.AsType[*config.Error](err); {
	case ok && len(c.Messages) > 0:
		return fmt.Errorf("%w: %s", err, strings.Join(c.Messages, "; "))
	case ok && len(c.Supported) > 0:
		return fmt.Errorf("%w; the methods are %s", err, strings.Join(c.Supported, ", "))
	}
	return err
}

// Types returns the types of models as a list for people.
func Types() string {
	var names []string
	for _, s := range service.Services() {
		names = append(names, s.Type)
	}
	return strings.Join(names, ", ")
}
