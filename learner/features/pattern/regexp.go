package pattern

import (
	"bytes"
	"errors"
	"regexp"
	"sort"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// timeLimit limits the time to search one text. Expressions are part of the
// configuration, but any client can send texts, and some expressions take very
// long for some texts.
const timeLimit = 5 * time.Second

// Regexp is a compiled regular expression. It is safe for concurrent use.
//
// Go's engine is used where it gives the same result. A backtracking engine is
// used for expressions with look-around, back references and the like, and for
// texts where "$" or \b would match in other places.
type Regexp struct {
	expr  string
	t     translation
	limit time.Duration // the time limit for searching one text

	linear  *regexp.Regexp // nil if Go's engine does not support the expression
	later   *regexp.Regexp // linear, preceded by one character of context
	atStart *regexp.Regexp // linear, anchored at the start of the text

	backtracking, backtrackingAtStart *backtracker // nil if they are never needed
}

// Compile reads a regular expression. The error is a *config.Error,
// "invalid regular expression: <expr>".
func Compile(expr string) (*Regexp, error) { return compile(expr, timeLimit) }

func compile(expr string, limit time.Duration) (*Regexp, error) {
	invalid := config.Converter("invalid regular expression: " + expr)
	t, err := translate(expr)
	if err != nil {
		return nil, invalid
	}
	r := &Regexp{expr: expr, t: t, limit: limit}
	if !t.backtracks {
		// Use the other engine for repetitions that are too large for Go.
		if r.linear, err = regexp.Compile(t.linear); err == nil {
			r.later, err = regexp.Compile(`(?s:.)(?:` + t.linear + `)`)
		}
		if err == nil {
			r.atStart, err = regexp.Compile(`\A(?:` + t.linear + `)`)
		}
		if err != nil {
			r.linear = nil
		}
	}
	if r.linear == nil || t.atEnd || t.boundary {
		if r.backtracking, err = newBacktracker(t.backtracking, limit); err != nil {
			return nil, invalid
		}
		if r.backtrackingAtStart, err = newBacktracker(`\A(?:`+t.backtracking+`)`, limit); err != nil {
			return nil, invalid
		}
	}
	return r, nil
}

// Groups returns the number of groups.
func (r *Regexp) Groups() int { return r.t.groups }

// suits reports whether Go's engine gives the right result for the text.
func (r *Regexp) suits(text []byte) bool {
	switch {
	case r.linear == nil:
		return false
	case r.t.atEnd && bytes.HasSuffix(text, []byte("\n")):
		return false
	case r.t.boundary && !isASCII(text):
		return false
	default:
		return true
	}
}

func (r *Regexp) errTimeout() error {
	return errors.New("regular expression takes too long: " + r.expr)
}

// explain returns the error of a search that a backtracker has not finished.
func (r *Regexp) explain(err error, call *engine.Call) error {
	if err == call.Ended() {
		return err
	}
	return r.errTimeout()
}

// MatchStart reports whether the expression matches at the start of the text. It fails only if it
// takes too long, or if call, which may be nil, should end.
func (r *Regexp) MatchStart(text []byte, call *engine.Call) (bool, error) {
	if r.suits(text) {
		return r.atStart.Match(text), nil
	}
	m, err := r.backtrackingAtStart.find(bytes.Runes(text), 0, call)
	if err != nil {
		return false, r.explain(err, call)
	}
	return m != nil, nil
}

// Search returns a search of a text, which must not be modified during the
// search.
func (r *Regexp) Search(text []byte) Search {
	return Search{re: r, text: text, linear: r.suits(text), whole: r.t.groups == 0}
}

// SearchWhole is like Search, but faster: Find returns only the start and end
// of the whole match, without groups.
func (r *Regexp) SearchWhole(text []byte) Search {
	s := r.Search(text)
	s.whole = true
	return s
}

// Search finds matches in one text.
type Search struct {
	Call *engine.Call // the call that the search belongs to; may be nil

	re     *Regexp
	text   []byte
	linear bool
	whole  bool // whether Find omits the groups

	// The following fields are for the backtracking engine.
	runes   []rune
	offsets []int // the offset of each rune in the text, followed by the text's length

	started time.Time
	finds   int
	loc     []int
}

// Find returns the first match that starts at from or later, or nil if there is
// none: the start and end of the whole match and of every group, or -1 for a
// group that did not participate. The result is valid until the next call. Find
// fails only if all calls together take too long, or if Call should end.
func (s *Search) Find(from int) ([]int, error) {
	if s.started.IsZero() {
		s.started = time.Now()
	}
	if s.finds++; s.finds%16 == 0 {
		now := time.Now()
		if now.Sub(s.started) > s.re.limit {
			return nil, s.re.errTimeout()
		}
		if err := s.Call.Check(); err != nil {
			return nil, err
		}
		s.started = s.started.Add(time.Since(now)) // the call may have waited
	}
	switch {
	case !s.linear:
		return s.backtrack(from)
	case from == 0:
		return s.find(s.re.linear, s.text), nil
	case !s.re.t.context:
		return shift(s.find(s.re.linear, s.text[from:]), from), nil
	}
	_, context := utf8.DecodeLastRune(s.text[:from])
	text := s.text[from-context:]
	loc := s.find(s.re.later, text)
	if loc == nil {
		return nil, nil
	}
	_, skipped := utf8.DecodeRune(text[loc[0]:])
	loc[0] += skipped
	return shift(loc, from-context), nil
}

// find is like FindSubmatchIndex, but does not allocate if groups are not
// needed.
func (s *Search) find(re *regexp.Regexp, text []byte) []int {
	if !s.whole {
		return re.FindSubmatchIndex(text)
	}
	m := re.Find(text)
	if len(m) == 0 { // no match, or an empty one, whose position m does not contain
		return re.FindIndex(text)
	}
	// The match is part of the text. Computing its place avoids the allocation of
	// FindIndex.
	start := int(uintptr(unsafe.Pointer(unsafe.SliceData(m))) - uintptr(unsafe.Pointer(unsafe.SliceData(text))))
	s.loc = append(s.loc[:0], start, start+len(m))
	return s.loc
}

func shift(loc []int, by int) []int {
	for i := range loc {
		if loc[i] >= 0 {
			loc[i] += by
		}
	}
	return loc
}

func (s *Search) backtrack(from int) ([]int, error) {
	if s.offsets == nil {
		for i, text := 0, s.text; ; {
			s.offsets = append(s.offsets, i)
			if len(text) == 0 {
				break
			}
			r, n := utf8.DecodeRune(text)
			s.runes = append(s.runes, r)
			text, i = text[n:], i+n
		}
	}
	m, err := s.re.backtracking.find(s.runes, sort.SearchInts(s.offsets, from), s.Call)
	if err != nil {
		return nil, s.re.explain(err, s.Call)
	}
	if m == nil {
		return nil, nil
	}
	s.loc = s.loc[:0]
	groups := s.re.t.groups
	if s.whole {
		groups = 0
	}
	for i := range groups + 1 {
		g := m.GroupByNumber(i)
		if g == nil || len(g.Captures) == 0 {
			s.loc = append(s.loc, -1, -1)
			continue
		}
		s.loc = append(s.loc, s.offsets[g.RuneIndex], s.offsets[g.RuneIndex+g.RuneLength])
	}
	return s.loc, nil
}
