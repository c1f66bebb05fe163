package up

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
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

// A record that cannot be read may have had --plain, so a start must not go on without it.
func TestDamagedOptionsAreAnError(t *testing.T) {
	m := &coordination.Machine{Dir: t.TempDir(), Address: "127.0.0.1", Port: 1, CoordPort: 2}
	if err := errors.Join(m.Write(), os.WriteFile(filepath.Join(m.Dir, "options.json"), []byte(`{"plain`), 0o600)); err != nil {
		t.Fatal(err)
	}
	r := &run{settings: parse(t, []string{"up", "--dir", m.Dir})}
	if _, err := r.previousOptions(); err == nil || !strings.Contains(err.Error(), "give all options again") {
		t.Errorf("got %v", err)
	}
}
