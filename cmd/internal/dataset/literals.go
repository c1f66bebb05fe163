package dataset

import (
	"encoding/json"
	"strconv"
	"strings"
)

// literals returns the values in a valid JSON object as they are written, each after the name that it
// has in a datum. Bytes and nested nulls are left out.
func literals(object string) []string {
	s := literalScanner{rest: object}
	s.container(true)
	return s.pairs
}

type literalScanner struct {
	rest  string
	name  []byte
	pairs []string
}

// container reads an object or an array.
func (s *literalScanner) container(outermost bool) {
	object, outer := s.token() == "{", len(s.name)
	for i := 0; s.peek() != '}' && s.peek() != ']'; i++ {
		key := ""
		if object {
			key = Unquote(s.token())
		}
		switch s.name = s.name[:outer]; {
		case outermost:
			s.name = append(s.name, key...)
		case object:
			s.name = append(append(s.name, '/'), key...)
		default:
			s.name = append(strconv.AppendInt(append(s.name, '['), int64(i), 10), ']')
		}
		if c := s.peek(); c == '{' || c == '[' {
			s.container(false)
		} else if literal := s.token(); outermost {
			s.pairs = append(s.pairs, key, literal)
		} else if literal != "null" && key != "$base64" {
			s.pairs = append(s.pairs, string(s.name), literal)
		}
	}
	s.token()
}

// peek skips blanks and punctuation, and returns the first byte of the next token.
func (s *literalScanner) peek() byte {
	for c := s.rest[0]; c <= ' ' || c == ',' || c == ':'; c = s.rest[0] {
		s.rest = s.rest[1:]
	}
	return s.rest[0]
}

// token reads a bracket or a literal.
func (s *literalScanner) token() (token string) {
	end := 1
	switch s.peek() {
	case '{', '}', '[', ']':
	case '"':
		for ; s.rest[end] != '"'; end++ {
			if s.rest[end] == '\\' {
				end++
			}
		}
		end++
	default:
		end = strings.IndexAny(s.rest, ",]} \t\r\n")
	}
	token, s.rest = s.rest[:end], s.rest[end:]
	return token
}

// Unquote returns the text of a JSON literal: a string without its quotes and escapes, nothing for
// null, and anything else as it is.
func Unquote(literal string) (text string) {
	switch {
	case literal == "null":
		return ""
	case literal[0] != '"':
		return literal
	case !strings.Contains(literal, `\`):
		return literal[1 : len(literal)-1]
	}
	json.Unmarshal([]byte(literal), &text) //nolint:errcheck // it is valid
	return text
}
