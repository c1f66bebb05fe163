package outcome

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
)

const (
	// ProxyPrefix begins a server's error that a proxy passes on. A text follows in quotation marks, unescaped.
	ProxyPrefix = "rpc_server error: "

	// Forwarded matches the error of a server that could not forward an update to the owner of a new id.
	// Its group is the owner's error. It is also valid in Python.
	Forwarded = `(?s)^failed to (?:add ID|create node) \S+ \((.*)\): \S+$`
)

var forwarded = regexp.MustCompile(Forwarded)

// remote is an error that a server returned: an *rpc.RemoteError.
type remote interface {
	error
	Code() (int64, bool)
}

// Of returns the kind of an error that is not nil. Only the texts of servers are interpreted.
func Of(err error) *Kind {
	// Package rpc marks its errors with these kinds. In a joined error, Unanswered takes precedence.
	for _, k := range []*Kind{Unanswered, Untrusted, Unsent, BadArgument} {
		if errors.Is(err, k) {
			return k
		}
	}
	if r, ok := errors.AsType[remote](err); ok {
		return OfText(r.Error())
	}
	if k, ok := errors.AsType[*Kind](err); ok {
		return k
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return Unanswered
	}
	return Local
}

// Has is like errors.Is for several kinds, but also recognizes the texts of servers. err may be nil.
func Has(err error, anyOf ...*Kind) bool {
	switch e := err.(type) {
	case *Kind:
		return slices.ContainsFunc(anyOf, func(k *Kind) bool { return e.Is(k) })
	case remote:
		return Has(Of(e), anyOf...)
	case interface{ Unwrap() error }:
		return Has(e.Unwrap(), anyOf...)
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), func(part error) bool { return Has(part, anyOf...) })
	}
	return false
}

// LacksColumns reports whether get_columns has failed because the model's type, method, edition or release has none.
func LacksColumns(err error) bool {
	return Has(err, NoColumns, NoItemColumns, NoContexts, NoMethod, ProxyNoMethod)
}

// OfText returns the kind of the text of a server's or proxy's error.
func OfText(text string) *Kind {
	text = unquoted(text)
	match := forwarded.FindStringSubmatch(text)
	if match == nil {
		return lookUp(text)
	}
	// The owner's state must not be taken for that of the server that has answered.
	switch k := lookUp(match[1]); {
	case k.Effect == UnknownEffect:
		return Uncertain
	case k.Transient():
		return PeerUnavailable
	default:
		return k
	}
}

// Quoted reports whether an error is a server's that a proxy has passed on.
func Quoted(err error) bool {
	r, ok := errors.AsType[remote](err)
	return ok && strings.HasPrefix(r.Error(), ProxyPrefix)
}

// unquoted returns the text of a server's error without the quotation that a proxy adds. If the
// proxy has appended Partial, it returns the whole text.
func unquoted(text string) string {
	if inner, ok := strings.CutPrefix(text, ProxyPrefix+`"`); ok && strings.HasSuffix(inner, `"`) {
		return strings.TrimSuffix(inner, `"`)
	}
	return text
}

// lookUp returns the kind with the longest text that begins an error, unless the error ends with Partial.
func lookUp(text string) *Kind {
	best := Failed
	for _, k := range kinds {
		if k.begins(text) && (best == Failed || len(k.text) > len(best.text)) {
			best = k
		}
	}
	if strings.HasSuffix(text, Partial) && !best.echo && best.Class != lost {
		return Uncertain
	}
	return best
}

func (k *Kind) begins(text string) bool {
	literal, _, hasVerbs := strings.Cut(k.text, "%")
	return k.pattern != nil && strings.HasPrefix(text, literal) && (!hasVerbs || k.pattern().MatchString(text))
}
