package up

import (
	"maps"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
)

func parse(t *testing.T, args []string) *settings {
	s := newSettings()
	up := command.New(command.Spec{Name: "up", Flags: s.flags(), Run: func(*cli.Context, []string) error { return nil }})
	app := &cli.App{Commands: []*cli.Command{up}, ExitErrHandler: func(*cli.Context, error) {}}
	if err := app.Run(append([]string{"jubatus"}, args...)); err != nil {
		t.Fatal(err)
	}
	return s
}

// The process in the background gets every option whose result the machine's directory does not record.
func TestOptionsReachTheDaemon(t *testing.T) {
	args := []string{"up"}
	for _, d := range newSettings().declared {
		value := "-a value"
		switch d.flag.(type) {
		case *cli.BoolFlag:
			value = "true"
		case *cli.DurationFlag:
			value = "7s"
		case *cli.IntFlag:
			value = "7"
		}
		args = append(args, "--"+d.flag.Names()[0]+"="+value)
	}
	given := parse(t, args)
	daemon := parse(t, given.again())
	if got, want := daemon.values(ofProcess), given.values(ofProcess); !maps.Equal(got, want) || want["sync"] != "-a value" {
		t.Errorf("got %q, want %q", got, want)
	}
	if daemon.daemon || daemon.join != "" {
		t.Errorf("it gets %q", given.again())
	}
}
