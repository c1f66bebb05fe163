package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/errno"
)

// Error is the error for a configuration that is valid JSON but not valid for
// the engine. Clients receive its text; logs contain its Diagnostic.
type Error struct {
	Class    string   // the kind of error, as named in the original's diagnostics
	What     string   // the message, on one line
	Messages []string // all errors, if there can be several

	Supported []string // the existing methods, if the error is an unsupported method
}

func (e *Error) Error() string { return e.What }

// visible escapes a part of a diagnostic, so that text from another host's configuration cannot pass for a separate log line.
func visible(text string) string { return activity.Visible(text, 900) }

// Diagnostic returns the class and the text, followed by a line for every
// message.
func (e *Error) Diagnostic() string {
	var b strings.Builder
	b.WriteString(e.Class)
	b.WriteString(": ")
	b.WriteString(visible(e.What))
	for _, m := range e.Messages {
		b.WriteString("\n    (#0) Message: ")
		b.WriteString(visible(m))
	}
	if len(e.Supported) > 0 {
		b.WriteString("\n    (#0) Supported: " + strings.Join(e.Supported, ", "))
	}
	return b.String()
}

// Unsupported returns the error for a method that does not exist. The name
// includes its family, as in "classifier(XX)". supported lists the existing
// methods.
func Unsupported(name string, supported ...string) *Error {
	return &Error{
		Class:     "jubatus::core::common::unsupported_method",
		What:      "unsupported method (" + name + ")",
		Supported: supported,
	}
}

// OrUnsupported returns the error of build if it reports an unknown method, and otherwise err. A misspelled method may
// be the reason why something seems to be missing.
func OrUnsupported[M any](err error, method string, build func() (M, error)) error {
	if method == "" {
		return err
	}
	_, other := build()
	if e, ok := other.(*Error); ok && len(e.Supported) > 0 {
		return other
	}
	return err
}

// InvalidParameter returns the error for a parameter that does not meet a
// condition, such as "0.0 < regularization_weight".
func InvalidParameter(condition string) *Error {
	return &Error{
		Class: "jubatus::core::common::invalid_parameter",
		What:  "invalid parameter (expected: " + condition + ")",
	}
}

// Converter returns an error in the converter block.
func Converter(message string) *Error {
	return &Error{
		Class: "jubatus::core::fv_converter::converter_exception",
		What:  message,
	}
}

// Invalid returns an Error for all errors of a block.
func Invalid(messages ...string) *Error {
	return &Error{
		Class:    "jubatus::core::common::config_exception",
		What:     "invalid configuration",
		Messages: messages,
	}
}

// MissingParameter returns the error for a missing parameter block.
func MissingParameter() *Error {
	return Invalid("parameter block is not specified in config")
}

// RuntimeError returns an error of another kind.
func RuntimeError(message string) *Error {
	return &Error{
		Class: "jubatus::core::common::exception::runtime_error",
		What:  message,
	}
}

// typeMismatch returns the error for a value of the wrong kind where an object
// is required.
func typeMismatch(want, got Kind, path string) *Error {
	return &Error{
		Class: "jubatus::core::common::jsonconfig::type_error",
		What:  mismatch(want, got, path),
	}
}

func mismatch(want, got Kind, path string) string {
	return fmt.Sprintf("%s is expected, but %s is given. (%s)", want, got, path)
}

// Unreachable returns the error for a coordination service that did not respond
// in time.
func Unreachable(hosts string, seconds int, cause error) *Error {
	e := RuntimeError(fmt.Sprintf("cannot connect zk in %d sec: %s", seconds, hosts))
	e.Messages = []string{cause.Error()}
	return e
}

// FileError is an error in the content of a file or in reading it.
type FileError struct {
	Path  string
	Err   error
	Cause error // the operating system's error; may be nil
}

func (e *FileError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns Err.
func (e *FileError) Unwrap() error { return e.Err }

// Diagnostic returns the diagnostic of Err, followed by lines with the file and
// the cause.
func (e *FileError) Diagnostic() string {
	text := Diagnostic(e.Err) + "\n    (#0) File: " + visible(e.Path)
	if e.Cause != nil {
		text += "\n    (#0) Error: " + errno.Text(e.Cause)
	}
	return text
}

// Diagnostic formats an error for the log: its class and text, followed by a
// line for every detail.
func Diagnostic(err error) string {
	var detailed interface{ Diagnostic() string }
	switch {
	case errors.As(err, &detailed):
		return detailed.Diagnostic()
	case errors.Is(err, ErrEndOfData), errors.Is(err, ErrInvalidUTF8):
		return err.Error() // these diagnostics have no Error.Class
	default:
		return RuntimeError(err.Error()).Diagnostic()
	}
}
