// Package outcome has the table of the errors of calls. It says for each kind of error whether the call
// may have been executed, whether to retry it, and which HTTP status and exit code report it.
//
// Producers return a Kind, or wrap it at the beginning of their error. The protocol carries only the
// text, from which Of recovers the kind for consumers. The package imports only the standard library,
// so all others can use it.
package outcome

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

//go:generate go run ./internal/generate

// Effect is how much of a failed call was executed.
type Effect int

// The effects that a failed call can have had.
const (
	NoEffect      Effect = iota
	PartialEffect        // the call ended at its error; in a list, the examples before that stay learned
	UnknownEffect        // the call may have been executed completely
)

// Retry says when another attempt can succeed. Class.Retryable says whether it is also safe.
type Retry int

// The rules for retries.
const (
	Never         Retry = iota // no retry can succeed, even with other data
	WithOtherData              // the call's data are wrong or too large
	AfterChange                // once the model or the settings have been changed
	Later                      // once the server can be reached
	Elsewhere                  // at once on another server, or later on this one
	Soon                       // the server is overloaded
)

// Exit codes of commands.
const (
	ExitUsage    = 1 // the command line or the data are invalid
	ExitRemote   = 2 // the server returned an error
	ExitNoAnswer = 3 // the server did not answer, or the call may have been executed
)

// Class describes how to handle and report an error. Several kinds can share a class.
type Class struct {
	Effect Effect
	Retry  Retry
	Status int    // HTTP status code
	Code   string // in the body of an HTTP error
	Exit   int
}

// Transient reports whether the cause of the error is expected to pass by itself.
func (c Class) Transient() bool { return c.Retry == Later || c.Retry == Elsewhere || c.Retry == Soon }

// Retryable reports whether sending the call again may help and can do no harm. A call is idempotent
// if executing it twice is harmless, as for a query.
func (c Class) Retryable(idempotent bool) bool {
	return c.Transient() && (c.Effect == NoEffect || idempotent)
}

// Kind is a row of the table, and an error with the row's text. If the text has format verbs, producers use With.
type Kind struct {
	Class
	text    string
	pattern func() *regexp.Regexp // nil if the text is only a description
	echo    bool
}

// kinds has the rows of the table.
var kinds []*Kind

// Kinds returns the rows of the table.
func Kinds() []*Kind { return slices.Clone(kinds) }

func (k *Kind) Error() string { return k.text }

// Is reports whether k is the target or a special case of it, whose text continues the target's.
func (k *Kind) Is(target error) bool {
	general, ok := target.(*Kind)
	return ok && strings.HasPrefix(k.text, general.text)
}

// With returns an error of this kind, with values for the verbs of its text.
func (k *Kind) With(values ...any) error {
	text := fmt.Sprintf(k.text, values...)
	if strings.HasSuffix(text, Partial) && !k.echo {
		text += "." // a name or a key must not imitate the suffix
	}
	return k.Mark(errors.New(text))
}

// Mark gives an error this kind within this process, and keeps its text.
func (k *Kind) Mark(err error) error { return &marked{err, k} }

type marked struct {
	error
	kind *Kind
}

func (m *marked) Unwrap() []error { return []error{m.kind, m.error} }

// Pattern returns a regular expression for the errors of this kind, which is also valid in Python.
// It is empty if the kind is not recognized by its beginning.
func (k *Kind) Pattern() string {
	if k.pattern == nil {
		return ""
	}
	return k.pattern().String()
}

// Echoes reports whether the errors of this kind end with a user's text, so that Partial means nothing there.
func (k *Kind) Echoes() bool { return k.echo }

// verbs translates the verbs that texts may have to regular expressions.
var verbs = strings.NewReplacer("%s", ".*", "%d", `\d+`, "%q", `".*"`)

// define adds a kind whose errors begin with a text.
func define(class Class, text string) *Kind {
	k := describe(class, text)
	k.pattern = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile("(?s)^" + verbs.Replace(regexp.QuoteMeta(text)))
	})
	return k
}

// defineEcho adds an ordinary failure whose text ends with a user's text.
func defineEcho(text string) *Kind {
	k := define(failed, text)
	k.echo = true
	return k
}

// describe adds a kind that has no fixed text on the wire.
func describe(class Class, description string) *Kind {
	k := &Kind{Class: class, text: description}
	kinds = append(kinds, k)
	return k
}
