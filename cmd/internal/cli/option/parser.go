package option

import (
	"errors"
	"strings"
)

// parser parses one command line and keeps the first error.
type parser struct {
	set *Set
	err error
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// long parses an option that starts with two dashes and returns the remaining
// arguments.
func (p *parser) long(text string, rest []string) []string {
	name, value, inline := strings.Cut(text, "=")
	f := p.set.find(func(f *flag) bool { return f.long == name })
	switch {
	case f == nil:
		p.fail(errors.New("undefined option: --" + name))
	case inline:
		p.value(f, value)
	case f.kind == "":
		p.mark(f)
	case len(rest) == 0:
		p.fail(errors.New("option needs value: --" + name))
	default:
		p.value(f, rest[0])
		return rest[1:]
	}
	return rest
}

// shorts parses the letters after a single dash and returns the remaining
// arguments.
func (p *parser) shorts(letters string, rest []string) []string {
	for i := range len(letters) {
		f := p.set.find(func(f *flag) bool { return f.short != 0 && f.short == letters[i] })
		last := i == len(letters)-1
		switch {
		case f == nil:
			p.fail(errors.New("undefined short option: -" + letters[i:i+1]))
		case f.kind == "":
			p.mark(f)
		case last && len(rest) > 0:
			p.value(f, rest[0])
			return rest[1:]
		default:
			p.fail(errors.New("option needs value: --" + f.long))
		}
	}
	return rest
}

// mark records an option without a value.
func (p *parser) mark(f *flag) {
	f.given = true
	f.set("")
}

// value records an option with its value.
func (p *parser) value(f *flag, text string) {
	if f.kind == "" || !f.set(text) {
		p.fail(errors.New("option value is invalid: --" + f.long + "=" + text))
		return
	}
	f.given = true
}
