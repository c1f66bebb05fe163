package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"
)

// line is a command line whose options have been separated from its arguments.
type line struct {
	options []option
	args    []string
	help    bool
	err     error // the first error in the command line
}

// option is one occurrence of a flag.
type option struct {
	flag  cli.Flag
	value string
}

// text returns the value for the cli package, which ignores a flag's base and reads 010 as 8.
func (o option) text() string {
	if f, ok := o.flag.(*cli.IntFlag); ok && f.Base != 0 {
		if n, err := strconv.ParseInt(strings.TrimSpace(o.value), f.Base, 0); err == nil {
			return strconv.FormatInt(n, 10)
		}
	}
	return o.value
}

// split separates options from arguments. The forms are --name value and --name=value, also with one dash, and
// combined letters as in -Tf FILE. It reads on after an error, to find --help.
//
// All words after "--" are arguments. If "--" precedes the first argument, declared options are still recognized
// as --name or -x, for compatibility with existing scripts.
func split(words []string, flags []cli.Flag, dashedArgs bool) line {
	var l line
	escaped := false
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if word == "--" && (escaped || len(l.args) > 0) {
			l.args = append(l.args, words...)
			break
		}
		if word == "--" {
			escaped = true
			continue
		}
		if len(word) < 2 || word[0] != '-' {
			l.args = append(l.args, word)
			continue
		}
		name, value, inline := strings.Cut(strings.TrimLeft(word, "-"), "=")
		flag := lookUp(flags, name)
		switch {
		case escaped && word[1] != '-' && len(name) > 1:
			l.args = append(l.args, word)
		case name == "help" || name == "h" || name == "?":
			l.help = true
		case flag != nil && inline:
			l.options = append(l.options, option{flag, value})
		case flag != nil && !takesValue(flag):
			l.options = append(l.options, option{flag, "true"})
		case flag != nil && len(words) == 0:
			l.fail(fmt.Errorf("the option %s needs a value", word))
		case flag != nil:
			l.options = append(l.options, option{flag, words[0]})
			words = words[1:]
		case escaped, dashedArgs && len(l.args) > 0 && word[1] != '-':
			l.args = append(l.args, word)
		case isCombined(word, flags):
			words = slices.Concat([]string{word[:2], "-" + word[2:]}, words)
		default:
			unknown := strings.TrimSuffix(word, "="+value) // the value may be a secret
			l.fail(fmt.Errorf("there is no option %s%s", unknown, suggestOption(name, flags)))
		}
	}
	return l
}

func (l *line) fail(err error) {
	if l.err == nil {
		l.err = err
	}
}

// isCombined reports whether a word consists of a dash and the letters of options, of which only the
// last may take a value.
func isCombined(word string, flags []cli.Flag) bool {
	for i := 1; i < len(word); i++ {
		flag := lookUp(flags, word[i:i+1])
		if flag == nil || takesValue(flag) && i < len(word)-1 {
			return false
		}
	}
	return true
}

// lookUp returns the flag with a name or an alias, or nil.
func lookUp(flags []cli.Flag, name string) cli.Flag {
	for _, f := range flags {
		if slices.ContainsFunc(f.Names(), func(own string) bool { return Hyphenated(own) == Hyphenated(name) }) {
			return f
		}
	}
	return nil
}

func takesValue(f cli.Flag) bool {
	documented, ok := f.(cli.DocGenerationFlag)
	return !ok || documented.TakesValue()
}
