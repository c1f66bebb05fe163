package table

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
)

// Flags returns the options that say how a file is written.
func Flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "input-format", Usage: "csv, tsv, json, libsvm, vw, xlsx or parquet, if it is not recognized"},
		&cli.StringFlag{Name: "sheet", Usage: "the `NAME` of the sheet of a workbook (default: the first one)"},
		&cli.StringFlag{Name: "header", Usage: "yes or no: whether the first line names the columns, if that is not recognized"},
		&cli.StringFlag{Name: "separator", Usage: "the `CHARACTER` between fields, tab or space, if it is not recognized"},
		&cli.StringFlag{Name: "decimal", Usage: "point or comma: the decimal mark, if numbers such as 1.500 are ambiguous"},
		&cli.StringFlag{Name: "quotes", Usage: "no: quotation marks are ordinary characters"},
		&cli.IntFlag{Name: "skip", Usage: "leave out the first `N` lines"},
		&cli.StringFlag{Name: "bad-lines", Usage: "skip: leave out malformed lines instead of failing"},
		&cli.StringSliceFlag{Name: "missing", Usage: "the `VALUES` that mean missing, instead of NA, NaN, null and the like; an empty one always does"},
	}
}

// ParseFlags reads the options of Flags.
func ParseFlags(c *cli.Context) (o dataset.Options, decimal string, err error) {
	for _, choice := range [][3]string{{"header", "yes", "no"}, {"quotes", "yes", "no"}, {"decimal", "point", "comma"}, {"bad-lines", "error", "skip"}} {
		if value := c.String(choice[0]); value != "" && !slices.Contains(choice[1:], value) {
			return o, "", fmt.Errorf("--%s is %s or %s, not %q", choice[0], choice[1], choice[2], value)
		}
	}
	o = dataset.Options{
		Format: dataset.Format(c.String("input-format")), Header: c.String("header"), Skip: c.Int("skip"), Sheet: c.String("sheet"),
		NoQuotes: c.String("quotes") == "no", SkipBadLines: c.String("bad-lines") == "skip",
	}
	if c.IsSet("missing") {
		o.Missing = slices.DeleteFunc(append([]string{}, c.StringSlice("missing")...), func(mark string) bool { return mark == "" })
	}
	separator := strings.NewReplacer("tab", "\t", `\t`, "\t", "space", " ").Replace(c.String("separator"))
	switch {
	case o.Skip < 0:
		return o, "", errors.New("--skip must not be negative")
	case len(separator) > 1 || strings.ContainsAny(separator, "\"\r\n"):
		return o, "", fmt.Errorf("--separator is one character of ASCII, tab or space, not %q", separator)
	case separator != "":
		if o.Separator = separator[0]; o.Format == "" {
			o.Format = dataset.CSV
		}
	}
	return o, c.String("decimal"), nil
}
