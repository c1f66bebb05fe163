package main

import (
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/internal/testkit/listtest"
)

func TestCommandsAndFlagsAreKept(t *testing.T) {
	r := registerCommands(func(name string) string { return name }, io.Discard, io.Discard)
	lines := describeCommands("jubatus", r.commands)
	for _, program := range r.programs {
		lines = append(lines, describeProgram(t, program)...)
	}
	listtest.Check(t, "testdata/flags.txt", lines)
}

// describeCommands returns a line for each command, flag and alias that package cli
// parses, including hidden ones.
func describeCommands(parent string, commands []*cli.Command) (lines []string) {
	for _, c := range commands {
		for _, name := range c.Names() {
			lines = append(lines, parent+" "+name)
		}
		command := parent + " " + c.Name
		for _, f := range c.Flags {
			lines = append(lines, describeFlag(command, f)...)
		}
		lines = append(lines, describeCommands(command, c.Subcommands)...)
	}
	return lines
}

func describeFlag(command string, f cli.Flag) []string {
	flag := command + " --" + f.Names()[0]
	fields := reflect.ValueOf(f).Elem() // all types of flags have the same names for them
	kind := strings.ToLower(strings.TrimSuffix(fields.Type().Name(), "Flag"))
	if kind == "generic" { // a string that can be repeated
		kind = "string"
	}
	value := fmt.Sprint(fields.FieldByName("Value"))
	if text := fields.FieldByName("DefaultText").String(); text != "" {
		value = text
	}
	line := fmt.Sprintf("%s (%s [=%s])", flag, kind, value)
	// A command checks a required flag itself if that may follow the arguments.
	if f.(cli.RequiredFlag).IsRequired() || strings.HasSuffix(fields.FieldByName("Usage").String(), "; required") {
		line = fmt.Sprintf("%s (%s)", flag, kind)
	}
	lines := []string{line}
	for _, alias := range f.Names()[1:] {
		lines = append(lines, flag+" alias "+alias)
	}
	for _, variable := range f.(cli.DocGenerationFlag).GetEnvVars() {
		lines = append(lines, flag+" variable "+variable)
	}
	return lines
}

// optionLine matches an option in a usage text: its letter, its name, and its type
// with the default.
var optionLine = regexp.MustCompile(`(?m)^  (?:-(.), |    )(--\S+) .*?( \((?:int|string)(?: \[=.*\])?\))?$`)

// describeProgram returns such lines for one of the original's programs.
func describeProgram(t *testing.T, program string) (lines []string) {
	options := optionLine.FindAllStringSubmatch(programUsage(program), -1)
	if len(options) == 0 {
		t.Errorf("the usage text of %s has no options", program)
	}
	for _, o := range options {
		lines = append(lines, program+" "+o[2]+o[3])
		if o[1] != "" {
			lines = append(lines, program+" "+o[2]+" alias "+o[1])
		}
	}
	return lines
}
