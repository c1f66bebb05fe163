package logging

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/files"
)

// Errors of a log configuration file.
var (
	ErrEmpty      = errors.New("invalid log configuration")
	ErrNoAppender = errors.New("failed to configure logger")
)

const maxConfig = 1 << 20

// loggerName is the logger that all programs write to.
const loggerName = "jubatus"

// config contains the supported parts of a log4cxx configuration.
type config struct {
	level     slog.Level
	appenders []appender
}

// The elements of the file. Unknown elements and attributes are ignored.
type document struct {
	Appenders []appender `xml:"appender"`
	Loggers   []logger   `xml:"logger"`
	Root      logger     `xml:"root"`
}

type appender struct {
	Name   string  `xml:"name,attr"`
	Class  string  `xml:"class,attr"`
	Params []param `xml:"param"`
}

type param struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type logger struct {
	Name       string `xml:"name,attr"`
	Additivity string `xml:"additivity,attr"`
	Level      *param `xml:"level"`
	Priority   *param `xml:"priority"`
	Refs       []struct {
		Ref string `xml:"ref,attr"`
	} `xml:"appender-ref"`
}

// Open returns a Log configured by the log4cxx file at path. It uses the level
// of the logger "jubatus" or of the root, and their console and file appenders
// with File, Append, Target and Threshold. Layouts, rotation and filters are
// ignored. New log files have the given mode. ${NAME} in values is replaced by
// variable("NAME"). The error is ErrEmpty if the file is empty or unreadable,
// ErrNoAppender if it has no usable appender, or an error from opening a log file.
func Open(path string, mode os.FileMode, variable func(string) string) (*Log, error) {
	l := &Log{load: func() ([]output, slog.Level, error) {
		c, err := read(path, variable)
		if err != nil {
			return nil, 0, err
		}
		outs, err := c.open(mode)
		return outs, c.level, err
	}}
	if err := l.Reload(); err != nil {
		return nil, err
	}
	return l, nil
}

// open opens all outputs or none.
func (c *config) open(mode os.FileMode) ([]output, error) {
	outs := make([]output, 0, len(c.appenders))
	for _, a := range c.appenders {
		o, err := a.open(mode)
		if err != nil {
			for _, o := range outs {
				if o.close != nil {
					err = errors.Join(err, o.close())
				}
			}
			return nil, err
		}
		outs = append(outs, o)
	}
	return outs, nil
}

func read(path string, variable func(string) string) (config, error) {
	text, err := files.Read(path, maxConfig)
	if err != nil {
		return config{}, fmt.Errorf("%w: %w", ErrEmpty, err)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return config{}, ErrEmpty
	}
	doc, err := parse(text)
	if err != nil {
		return config{}, fmt.Errorf("%w: %s: %w", ErrNoAppender, path, err)
	}
	c := config{level: slog.LevelDebug}
	doc.Root.apply(&c, doc.Appenders)
	for _, l := range doc.Loggers {
		if l.Name != loggerName {
			continue
		}
		if strings.EqualFold(l.Additivity, "false") {
			c.appenders = nil
		}
		l.apply(&c, doc.Appenders)
	}
	if len(c.appenders) == 0 {
		return config{}, ErrNoAppender
	}
	for i := range c.appenders {
		for j := range c.appenders[i].Params {
			p := &c.appenders[i].Params[j]
			p.Value = substitute(p.Value, variable)
		}
	}
	return c, nil
}

// parse decodes a file. Nothing but comments and declarations may precede its
// elements. Otherwise, a log into which a client has written XML would be a
// configuration.
func parse(text []byte) (doc document, err error) {
	d := xml.NewDecoder(bytes.NewReader(text))
	for {
		token, err := d.Token()
		if err != nil {
			return doc, err
		}
		switch t := token.(type) {
		case xml.StartElement:
			return doc, d.DecodeElement(&doc, &t)
		case xml.CharData:
			if len(bytes.Trim(t, " \t\r\n\uFEFF")) > 0 {
				return doc, errors.New("there is text before the first element")
			}
		}
	}
}

func (l *logger) apply(c *config, appenders []appender) {
	for _, p := range []*param{l.Priority, l.Level} {
		if p != nil {
			c.level = parseLevel(p.Value, c.level)
		}
	}
	for _, ref := range l.Refs {
		i := slices.IndexFunc(appenders, func(a appender) bool { return a.Name == ref.Ref })
		if i >= 0 && appenders[i].usable() {
			c.appenders = append(c.appenders, appenders[i])
		}
	}
}

func (a *appender) usable() bool {
	return strings.HasSuffix(a.Class, "ConsoleAppender") ||
		strings.HasSuffix(a.Class, "FileAppender") && a.param("File") != ""
}

func (a *appender) param(name string) string {
	for _, p := range a.Params {
		if strings.EqualFold(p.Name, name) {
			return p.Value
		}
	}
	return ""
}

func (a *appender) open(mode os.FileMode) (output, error) {
	o := output{threshold: parseLevel(a.param("Threshold"), levelTrace)}
	if strings.HasSuffix(a.Class, "ConsoleAppender") {
		o.Writer = console(a.param("Target"))
		return o, nil
	}
	f, err := files.Append(a.param("File"), mode)
	if err == nil && strings.EqualFold(a.param("Append"), "false") {
		err = truncate(f)
	}
	if err != nil {
		return output{}, fmt.Errorf("open log file: %w", err)
	}
	o.Writer, o.close = f, f.Close
	return o, nil
}

// truncate empties a log file. Devices and pipes are always empty.
func truncate(f *os.File) error {
	info, err := f.Stat()
	if err == nil && info.Mode().IsRegular() {
		err = f.Truncate(0)
	}
	if err != nil {
		f.Close()
	}
	return err
}

func parseLevel(text string, otherwise slog.Level) slog.Level {
	switch strings.ToUpper(text) {
	case "OFF":
		return daemon.LevelFatal + 4
	case "FATAL":
		return daemon.LevelFatal
	case "ERROR":
		return slog.LevelError
	case "WARN":
		return slog.LevelWarn
	case "INFO":
		return slog.LevelInfo
	case "DEBUG":
		return slog.LevelDebug
	case "TRACE", "ALL":
		return levelTrace
	default:
		return otherwise
	}
}

// substitute replaces each ${NAME}. Unlike os.Expand, it does not replace
// $NAME.
func substitute(text string, variable func(string) string) string {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		name, after, closed := strings.Cut(rest, "}")
		if !found || !closed {
			return b.String() + text
		}
		b.WriteString(before + variable(name))
		text = after
	}
}
