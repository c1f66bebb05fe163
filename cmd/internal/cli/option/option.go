// Package option parses command lines by the rules of the original Jubatus
// programs, on which scripts and process agents depend. They differ from the
// usual Go and GNU rules in how short options are combined, which values are
// accepted, and in the error messages.
//
// A program declares each option once, in the order of the usage text, and
// reads its value through the pointer returned:
//
//	o := option.New("jubaclassifier")
//	port := o.Int("rpc-port", 'p', "port number", 9199, option.Range(1, 65535))
//	err := o.Parse(os.Args[1:])
//
// The forms are --name value, --name=value and -x value. After a single dash,
// several letters are combined options without values, except that the last
// one may take a value from the next argument: -Tf conf.json works, -p9199
// does not. The next argument is the value even if it looks like an option. If
// an option is repeated, the last value is used. Arguments that do not belong
// to an option are ignored, and WarnOfIgnored reports them.
package option

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
)

// ErrHelp is returned by Parse if the usage text was requested.
var ErrHelp = errors.New("help requested")

// MissingError is the error for a missing required option. Parse returns it
// only if there is no other error.
type MissingError struct{ Option string }

func (e *MissingError) Error() string { return "need option: --" + e.Option }

// Set is a set of options of one program.
type Set struct {
	program string
	flags   []*flag
	help    bool
	ignored []string
}

// New returns a Set whose only option is --help, which is listed last. program
// is the name of the program in the usage text: its argv[0].
func New(program string) *Set { return &Set{program: program} }

type flag struct {
	long     string
	short    byte
	about    string
	kind     string // "int" or "string"; empty for an option without value
	fallback string
	choices  []string
	required bool
	given    bool
	set      func(value string) bool // reports whether the value is valid
	current  func() string
}

// Bool declares an option without value.
func (s *Set) Bool(long string, short byte, about string) *bool {
	v := new(bool)
	s.BoolVar(v, long, short, about)
	return v
}

// BoolVar is like Bool for a variable that exists.
func (s *Set) BoolVar(v *bool, long string, short byte, about string) {
	s.flags = append(s.flags, &flag{
		long: long, short: short, about: about,
		set: func(string) bool { *v = true; return true },
	})
}

// Int declares an option with a 32-bit number. valid may be nil.
func (s *Set) Int(long string, short byte, about string, fallback int, valid func(int) bool) *int {
	v := new(int)
	s.IntVar(v, long, short, about, fallback, valid)
	return v
}

// IntVar is like Int for a variable that exists.
func (s *Set) IntVar(v *int, long string, short byte, about string, fallback int, valid func(int) bool) {
	*v = fallback
	s.flags = append(s.flags, &flag{
		long: long, short: short, about: about, kind: "int", fallback: strconv.Itoa(fallback),
		set: func(text string) bool {
			n, ok := number(text)
			if !ok || valid != nil && !valid(n) {
				return false
			}
			*v = n
			return true
		},
		current: func() string { return strconv.Itoa(*v) },
	})
}

// Range accepts the numbers from low to high.
func Range(low, high int) func(int) bool {
	return func(n int) bool { return low <= n && n <= high }
}

// Min accepts the numbers from low on.
func Min(low int) func(int) bool { return Range(low, math.MaxInt32) }

// String declares an option with a string value. If there are choices, the
// value must be one of them.
func (s *Set) String(long string, short byte, about, fallback string, choices ...string) *string {
	v := new(string)
	s.StringVar(v, long, short, about, fallback, choices...)
	return v
}

// StringVar is like String for a variable that exists.
func (s *Set) StringVar(v *string, long string, short byte, about, fallback string, choices ...string) {
	*v = fallback
	s.flags = append(s.flags, &flag{
		long: long, short: short, about: about, kind: "string", fallback: fallback, choices: choices,
		set: func(text string) bool {
			if len(choices) > 0 && !slices.Contains(choices, text) {
				return false
			}
			*v = text
			return true
		},
		current: func() string { return *v },
	})
}

// Required declares a required option with a string value.
func (s *Set) Required(long string, short byte, about string, choices ...string) *string {
	v := s.String(long, short, about, "", choices...)
	s.flags[len(s.flags)-1].required = true
	return v
}

// number parses a decimal number like C++ streams: it may be preceded by blanks
// and a sign, but not followed by anything.
func number(text string) (int, bool) {
	n, err := strconv.ParseInt(strings.TrimLeft(text, " \t\n\v\f\r"), 10, 32)
	return int(n), err == nil
}

// Parse parses the arguments after the program's name and returns the first
// error. It returns ErrHelp if --help is among the arguments, even if there are
// errors, or if there are no arguments although an option is required.
func (s *Set) Parse(args []string) error {
	p := parser{set: s}
	empty := len(args) == 0
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		switch {
		case strings.HasPrefix(arg, "--"):
			args = p.long(arg[2:], args)
		case len(arg) > 1 && arg[0] == '-':
			args = p.shorts(arg[1:], args)
		case arg != "":
			s.ignored = append(s.ignored, arg)
		}
	}
	if missing := s.missing(); missing != "" {
		p.fail(&MissingError{missing})
		if empty {
			return ErrHelp
		}
	}
	if s.help {
		return ErrHelp
	}
	return p.err
}

// WarnOfIgnored writes a warning for each argument that Parse has ignored.
func (s *Set) WarnOfIgnored(w io.Writer) {
	for _, arg := range s.ignored {
		fmt.Fprintf(w, "warning: the argument %q is ignored\n", arg)
	}
}

// missing returns the alphabetically first required option that was not given.
func (s *Set) missing() string {
	var first string
	for _, f := range s.flags {
		if f.required && !f.given && (first == "" || f.long < first) {
			first = f.long
		}
	}
	return first
}

// Given reports whether an option, identified by its long name, was on the
// command line.
func (s *Set) Given(long string) bool {
	f := s.find(func(f *flag) bool { return f.long == long })
	return f != nil && f.given
}

// Args returns arguments with the current values of all given options, except
// those whose long names are in without.
func (s *Set) Args(without ...string) []string {
	var args []string
	for _, f := range s.flags {
		switch {
		case !f.given || slices.Contains(without, f.long):
		case f.kind == "":
			args = append(args, "--"+f.long)
		default:
			args = append(args, "--"+f.long+"="+f.current())
		}
	}
	return args
}

func (s *Set) find(match func(*flag) bool) *flag {
	if i := slices.IndexFunc(s.flags, match); i >= 0 {
		return s.flags[i]
	}
	if help := s.helpFlag(); match(help) {
		return help
	}
	return nil
}

func (s *Set) helpFlag() *flag {
	return &flag{
		long: "help", short: '?', about: "print this message",
		set: func(string) bool { s.help = true; return true },
	}
}

// Explain writes an error returned by Parse, if it is not ErrHelp, and the
// usage text. It returns the exit code.
func (s *Set) Explain(w io.Writer, err error) int {
	if errors.Is(err, ErrHelp) {
		fmt.Fprint(w, s.Usage())
		return 0
	}
	fmt.Fprintf(w, "%v\n%s", err, s.Usage())
	return 1
}

// Usage returns the usage text, which lists all options.
func (s *Set) Usage() string {
	var b strings.Builder
	b.WriteString("usage: " + s.program + " ")
	flags := append(slices.Clone(s.flags), s.helpFlag())
	width := 0
	for _, f := range flags {
		width = max(width, len(f.long))
		if f.required {
			b.WriteString("--" + f.long + "=" + f.kind + " ")
		}
	}
	b.WriteString("[options] ... \noptions:\n")
	for _, f := range flags {
		short := "    "
		if f.short != 0 {
			short = "-" + string(f.short) + ", "
		}
		b.WriteString("  " + short + "--" + f.long + strings.Repeat(" ", width+4-len(f.long)) + f.about)
		switch {
		case f.kind == "":
		case f.required:
			b.WriteString(" (" + f.kind + ")")
		default:
			b.WriteString(" (" + f.kind + " [=" + f.fallback + "])")
		}
		b.WriteString("\n")
	}
	return b.String()
}
