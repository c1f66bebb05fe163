package option

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"
)

// Feature shows an option in the help of a command that the cli package parses.
type Feature struct {
	Name  string // the option's name in that command; empty if it is the same
	Usage string
}

// Flags returns the options for the cli package, which then sets the same variables as Parse. Only
// those in features, by their long names, are in the help.
func (s *Set) Flags(features map[string]Feature) []cli.Flag {
	var all []cli.Flag
	for _, f := range s.flags {
		feature, shown := features[f.long]
		name := cmp.Or(feature.Name, f.long)
		aliases := slices.DeleteFunc([]string{f.long, string(f.short)}, func(alias string) bool { return alias == name || alias == "\x00" })
		switch f.kind {
		case "int":
			fallback, _ := number(f.fallback)
			all = append(all, &cli.IntFlag{
				Name: name, Aliases: aliases, Usage: feature.Usage, Hidden: !shown, Value: fallback, Base: 10,
				Action: func(_ *cli.Context, n int) error { return f.assign(name, strconv.Itoa(n)) },
			})
		case "string":
			all = append(all, &cli.StringFlag{
				Name: name, Aliases: aliases, Usage: feature.Usage, Hidden: !shown, Value: f.fallback,
				Action: func(_ *cli.Context, text string) error { return f.assign(name, text) },
			})
		default:
			all = append(all, &cli.BoolFlag{
				Name: name, Aliases: aliases, Usage: feature.Usage, Hidden: !shown,
				Action: func(_ *cli.Context, on bool) error {
					if !on {
						return nil
					}
					return f.assign(name, "")
				},
			})
		}
	}
	return all
}

// Default sets an option as if it were on the command line, unless the user has given it.
func (s *Set) Default(long, value string) error {
	f := s.find(func(f *flag) bool { return f.long == long })
	switch {
	case f == nil:
		return fmt.Errorf("there is no option --%s", long)
	case f.given:
		return nil
	}
	return f.assign(long, value)
}

// assign sets the value of an option. name is the option's name for error messages.
func (f *flag) assign(name, value string) error {
	switch last := len(f.choices) - 1; {
	case f.set(value):
		f.given = true
		return nil
	case last > 0:
		return fmt.Errorf("--%s is %s or %s, not %q", name, strings.Join(f.choices[:last], ", "), f.choices[last], value)
	}
	return fmt.Errorf("--%s cannot be %s", name, value)
}
