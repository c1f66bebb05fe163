package compat

// This file replays the command lines of releases. testdata/README.md describes their lists.

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

func TestReleasedCommandLines(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, path := range glob(t, commandLists) {
		for _, section := range strings.Split(string(readFile(t, path)), "\n== ")[1:] {
			name, text, _ := strings.Cut(section, "\n")
			t.Run(strings.TrimSuffix(filepath.Base(path), ".txt")+"/"+name, func(t *testing.T) {
				s := newShell(t)
				for _, line := range parseCommandLines(t, text) {
					s.execute(t, line)
				}
			})
		}
	}
}

// commandLine is a line of a list, with what is expected of it.
type commandLine struct {
	verb, text string
	exit       int
	prints     []string
	fields     []string // nil unless the output is JSON
}

func parseCommandLines(t *testing.T, section string) (all []*commandLine) {
	var last *commandLine
	for line := range strings.Lines(section) {
		var err error
		switch verb, text, _ := strings.Cut(strings.TrimSpace(line), " "); verb {
		case "", "#":
		case "exit":
			last.exit, err = strconv.Atoi(text)
		case "prints":
			last.prints = append(last.prints, text)
		case "fields":
			last.fields = append(last.fields, strings.Fields(text)...)
		default:
			last = &commandLine{verb: verb, text: text}
			all = append(all, last)
		}
		check(t, err)
	}
	return all
}

// shell runs the command lines of one section as cron does: in sh, without input and without a terminal.
type shell struct {
	program
	variables string
	topic     *kafkatest.Topic
	started   []*process
}

func newShell(t *testing.T) *shell {
	var p program
	if *writeCommit != "" {
		p = released(t, *writeCommit)
	} else {
		p = current(t)
	}
	bin := t.TempDir()
	p.run(t, "link", bin)
	writeFile(t, docs.Iris, p.home, "iris.csv")

	s := &shell{program: program{"sh", p.home}, topic: kafkatest.Imitate(t).Topic(t, 2)}
	port := porttest.Reserve(t, gatewayOffset+1)
	s.variables = fmt.Sprintf("PATH='%s:%s:%s' PORT=%d SERVER=%s GATEWAY_PORT=%d GATEWAY=%s COORD_PORT=%d TOPIC=%s; ",
		bin, filepath.Dir(p.path), os.Getenv("PATH"), port, address(port), port+gatewayOffset, address(port+gatewayOffset), porttest.Reserve(t, 2), s.topic.URL)
	return s
}

func (s *shell) execute(t *testing.T, line *commandLine) {
	switch line.verb {
	case "$":
		if err := s.attempt(t, line); err != nil {
			t.Fatalf("%s: %v", line.text, err)
		}
	case "until":
		var last error
		defer func() { t.Logf("the last attempt of %s: %v", line.text, last) }()
		waitForCommand(t, line.text, func() bool {
			last = s.attempt(t, line)
			return last == nil
		})
	case "start":
		s.started = append(s.started, s.start(t, 0, "-c", s.variables+"exec "+line.text))
	case "stop":
		last := s.started[len(s.started)-1]
		s.started = s.started[:len(s.started)-1]
		last.stop(t, syscall.SIGTERM)
		if code := last.cmd.ProcessState.ExitCode(); code != line.exit {
			t.Fatalf("%v has the exit code %d, want %d", last.cmd.Args, code, line.exit)
		}
	case "produce":
		count, record, _ := strings.Cut(line.text, " ")
		n, err := strconv.Atoi(count)
		check(t, err)
		s.topic.Write(t, slices.Repeat([]string{record}, n)...)
	default:
		t.Fatalf("the list has the unknown word %q", line.verb)
	}
}

// attempt runs a command line, and returns how it differs from the list.
func (s *shell) attempt(t *testing.T, line *commandLine) error {
	out, err := s.try("-c", s.variables+line.text)
	code := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else if err != nil {
		return err
	}
	if code != line.exit {
		return errors.Join(fmt.Errorf("the exit code is %d, want %d", code, line.exit), err)
	}

	for _, text := range line.prints {
		if !strings.Contains(out, text) {
			return fmt.Errorf("the output lacks %q:\n%s", text, out)
		}
	}
	if line.fields == nil {
		return nil
	}

	found := map[string]bool{}
	for values := json.NewDecoder(strings.NewReader(out)); values.More(); {
		var value any
		if err := values.Decode(&value); err != nil {
			return fmt.Errorf("the output is not JSON: %w\n%s", err, out)
		}
		addFields(found, "", value)
	}
	if *writeCommit != "" {
		t.Logf("%s has the fields %s", line.text, strings.Join(slices.Sorted(maps.Keys(found)), " "))
	}
	for _, field := range line.fields {
		if !found[field] {
			return fmt.Errorf("the output lacks the field %s:\n%s", field, out)
		}
	}
	return nil
}

// addFields adds the path and type of each simple value in decoded JSON to a set, as in "[].quality.accuracy:float64".
func addFields(to map[string]bool, path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, member := range v {
			addFields(to, path+"."+key, member)
		}
	case []any:
		for _, element := range v {
			addFields(to, path+"[]", element)
		}
	case nil:
	default:
		to[fmt.Sprintf("%s:%T", path, v)] = true
	}
}
