package command

import (
	"cmp"
	"fmt"

	"github.com/urfave/cli/v2"
)

// FormatFlag returns the option --format, which is text or json. If usage is empty, a default text is used.
func FormatFlag(usage string) *cli.StringFlag {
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

// Format is the value of --format in a struct of options.
type Format string

// Flag returns a FormatFlag that sets the format.
func (f *Format) Flag() cli.Flag {
	flag := FormatFlag("")
	flag.Destination = (*string)(f)
	return flag
}

// JSON reports whether the format is json.
func (f *Format) JSON() bool { return *f == "json" }

// WantsJSON reports whether the option of FormatFlag is json.
func WantsJSON(c *cli.Context) bool { return c.String("format") == "json" }
