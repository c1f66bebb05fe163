// Package inputs has the options with which "jubatus learn" and "jubatus predict" read files and topics.
package inputs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/retry"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/delimited"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// FileFlags returns the options that say how a file is written.
func FileFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "input-format", Usage: "csv, tsv, json, libsvm, vw, xlsx or parquet, or for texts lines, fasttext or folders, if it is not recognized"},
		&cli.StringFlag{Name: "encoding", Usage: "the `NAME` of the encoding of text files without a byte order mark, such as shift_jis or windows-1252 (default: utf-8)"},
		&cli.StringFlag{Name: "sheet", Usage: "the `NAME` of the sheet of a workbook (default: the first one)"},
		&cli.StringFlag{Name: "record", Usage: "the `PATH` of the row within each JSON object or Avro record, such as payload/after"},
		&cli.BoolFlag{Name: "raw_types", Usage: "do not convert the decimals, dates and times of Kafka Connect and Debezium"},
		&cli.StringFlag{Name: "header", Usage: "yes or no: whether the first line names the columns, if that is not recognized"},
		&cli.StringFlag{Name: "separator", Usage: "the `CHARACTER` between fields, tab or space, if it is not recognized"},
		&cli.StringFlag{Name: "decimal", Usage: "point or comma: the decimal mark, if numbers such as 1.500 are ambiguous"},
		&cli.StringSliceFlag{Name: "dates", Usage: "the `NOTATION` of dates, if the file does not prove it: dmy, mdy, ymd, excel, or period for months and quarters, also as COLUMN=dmy; none infers no notation"},
		&cli.StringFlag{Name: "quotes", Usage: "no: quotation marks are ordinary characters; double or backslash: how they are escaped, if that is not recognized"},
		&cli.IntFlag{Name: "skip", Usage: "leave out the first `N` lines"},
		&cli.StringFlag{Name: "bad-lines", Usage: "skip: leave out malformed lines instead of failing"},
		&cli.StringSliceFlag{Name: "missing", Usage: "the `VALUES` that mean missing, instead of NA, NaN, null and the like; an empty one always does"},
	}
}

// choices has a row for each option with fixed values: the option's name, and then the values.
var choices = [][]string{
	{"header", "yes", "no"}, {"quotes", "double", "backslash", "yes", "no"}, {"decimal", "point", "comma"}, {"bad-lines", "error", "skip"},
}

var escapes = map[string]delimited.Escape{"double": delimited.Doubled, "backslash": delimited.Backslash}

// ParseFile reads the options of FileFlags.
func ParseFile(c *cli.Context) (o dataset.Options, decimal string, err error) {
	for _, choice := range choices {
		if value := c.String(choice[0]); value != "" && !slices.Contains(choice[1:], value) {
			last := len(choice) - 1
			return o, "", fmt.Errorf("--%s is %s or %s, not %q", choice[0], strings.Join(choice[1:last], ", "), choice[last], value)
		}
	}
	o = dataset.Options{
		Format: dataset.Format(c.String("input-format")), Header: c.String("header"), Skip: c.Int("skip"), Sheet: c.String("sheet"),
		NoQuotes: c.String("quotes") == "no", Escape: escapes[c.String("quotes")], SkipBadLines: c.String("bad-lines") == "skip",
		Record: dataset.Record{Path: c.String("record"), Raw: c.Bool("raw_types")}, Label: c.String("label"), Ignore: c.StringSlice("ignore"),
	}
	if c.IsSet("missing") {
		o.Missing = slices.DeleteFunc(append([]string{}, c.StringSlice("missing")...), func(mark string) bool { return mark == "" })
	}
	if o.Encoding, err = charset.Named(c.String("encoding")); err != nil {
		return o, "", fmt.Errorf("--encoding: %w", err)
	}
	separator := strings.NewReplacer("tab", "\t", `\t`, "\t", "space", " ").Replace(c.String("separator"))
	switch {
	case o.Skip < 0:
		return o, "", errors.New("--skip must not be negative")
	case len(separator) > 1 || strings.ContainsAny(separator, "\"\r\n"):
		return o, "", fmt.Errorf("--separator is one character of ASCII, tab or space, not %q", separator)
	case separator != "":
		o.Separator = separator[0]
		o.Format = cmp.Or(o.Format, dataset.CSV)
	}
	return o, c.String("decimal"), nil
}

// Interruptible returns a context that the first SIGINT or SIGTERM ends with ErrInterrupted. A second
// signal ends the process.
func Interruptible(parent context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	signalled, stop := signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(signalled, func() {
		stop()
		cancel(table.ErrInterrupted)
	})
	return ctx, stop
}

// overloadLimit is how long a command retries a call that an overloaded server has refused.
const overloadLimit = 5 * time.Minute

// Patience returns the policy for retrying calls that an overloaded server refuses, until ctx ends. It warns once.
func Patience(ctx context.Context, warnings io.Writer) retry.Policy {
	var once sync.Once
	return retry.Policy{Limit: overloadLimit, Stop: ctx.Done(), Notify: func(err error) {
		once.Do(func() {
			display.Warn(warnings, "the server", fmt.Sprintf("%v; trying again for %v", err, overloadLimit))
		})
	}}
}
