package option

import (
	"fmt"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

// Released commands differ in how they read what follows a leading "--".
func TestTrailingOptions(t *testing.T) {
	var got string
	record := func(c *cli.Context, args []string) error {
		got = fmt.Sprint(c.String("label"), args)
		return nil
	}
	for _, tt := range []struct {
		action     cli.ActionFunc
		args, want string
	}{
		{Action(record), "a --label x b", "x[a b]"},
		{Action(record), "-- --label x a", "x[a]"},
		{Interleaved(record), "- --label x -- -b", "x[- -b]"},
		{Interleaved(record), "-- --label x a", "[--label x a]"},
	} {
		app := &cli.App{Flags: []cli.Flag{&cli.StringFlag{Name: "label"}}, Action: tt.action, ExitErrHandler: func(*cli.Context, error) {}}
		if err := app.Run(strings.Fields("jubatus " + tt.args)); err != nil || got != tt.want {
			t.Errorf("%s: %s, %v, want %s", tt.args, got, err, tt.want)
		}
	}
}
