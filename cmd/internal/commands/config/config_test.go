package config

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
)

func run(args ...string) (string, error) {
	var out bytes.Buffer
	app := cli.App{Writer: &out, ErrWriter: io.Discard, Commands: []*cli.Command{Command()}, ExitErrHandler: func(*cli.Context, error) {}}
	err := app.Run(append([]string{"jubatus", "config"}, args...))
	return out.String(), err
}

// There is a valid configuration for every type.
func TestConfig(t *testing.T) {
	for _, typ := range strings.Split(configs.Types(), ", ") {
		text, err := run(typ)
		if err != nil {
			t.Errorf("%s: %v", typ, err)
			continue
		}
		cfg, err := config.Parse([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", typ, err)
			continue
		}
		factory, _ := engines.Lookup(typ)
		if _, err := factory(cfg, goldentest.Env(false)); err != nil {
			t.Errorf("%s: %v", typ, err)
		}
	}
	for _, args := range [][]string{nil, {"nothing"}, {"../classifier"}, {"classifier", "regression"}} {
		if text, err := run(args...); err == nil || text != "" {
			t.Errorf("%v: %q, %v, want an error", args, text, err)
		}
	}
}
