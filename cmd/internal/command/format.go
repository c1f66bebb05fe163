package command

import (
	"cmp"
	"fmt"

	"github.com/urfave/cli/v2"
)

// FormatFlag returns the option --format, which is text or json. An empty usage says just that.
func FormatFlag(usage string) cli.Flag {
	return &cli.StringFlag{
		Name: "format", Value: "text", Usage: cmp.Or(usage, "text or json"),
		Action: func(_ *cli.Context, format string) error {
			if format != "text" && format != "json" {
				return fmt.Errorf("--format is text or json, not %q", format)
			}
			return nil
		},
	}
}

// WantsJSON reports whether the option of FormatFlag is json.
func WantsJSON(c *cli.Context) bool { return c.String("format") == "json" }
