package tails

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/feedback/excerpt"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// kind is a way in which a value can be unusual. The first kinds are the views of a series.
type kind int

const (
	longGap kind = views + iota
	rareString
	rarePattern
	newKey

	// The following kinds concern several values.
	brokenRelation
	rareCombination
	missingNumber
)

// wordings has the name of each kind, and its sentence with the key, the value and the expected number.
var wordings = [...]struct{ name, format string }{
	jump:            {"jump", "%s has jumped to %s from %s"},
	outlier:         {"outlier", "%s is %s, far from its mean of %s"},
	shift:           {"shift", "%s is %s, and has shifted from its mean of %s"},
	drift:           {"drift", "%s is %s, and has drifted from its mean of %s"},
	spread:          {"spread", "%s is %s, and its variance around %s has changed"},
	stuck:           {"stuck", "%s is stuck at %s, but usually varies around %s"},
	daytime:         {"daytime", "%s is %s, but about %s is usual at this time of day"},
	longGap:         {"gap", "%s is %s seconds after the last point, instead of %s"},
	rareString:      {"rare", "%s, which has occurred %s times, against %s for an average value"},
	rarePattern:     {"pattern", "%s, whose pattern has occurred %s times, against %s for an average one"},
	newKey:          {"new_key", "%[1]s is a new key, and the row has no known one"},
	brokenRelation:  {"relation", "%s is %s, but the other numbers imply %s"},
	rareCombination: {"combination", "%s is %s, but the most similar row has %s"},
	missingNumber:   {"missing", "%[1]s is missing, but the most similar row has %[3]s"},
}

// finding is a reason for a score.
type finding struct {
	column, text    []byte // the key, and the value if that is a string
	kind            kind
	score           float64
	value, expected float64 // for a string, these are counts
}

// maxReasons limits the reasons for one score.
const maxReasons = 5

// explains reports whether a view's score is high enough to be listed as a reason.
func (o *observation) explains(score float64) bool {
	requested := o.threshold > 0 && score >= o.threshold
	return score >= suspicious || requested
}

// note keeps a finding if its score is high.
func (o *observation) note(f finding) {
	if o.explains(f.score) {
		o.findings = append(o.findings, f)
	}
}

// blame notes a finding about a number.
func (o *observation) blame(n *number, k kind, score, expected float64) {
	o.note(finding{column: n.column, kind: k, score: score, value: n.value, expected: expected})
}

// stringFinding returns a finding about a string.
func (m *Detector) stringFinding(c *category, k kind, score float64, s *Scratch) finding {
	if c.pattern && k == rareString {
		k = rarePattern
	}
	average := math.Round(c.of / max(novelties(m.keys.parts(s.id(c.key))), 1))
	return finding{c.column, c.text, k, score, c.count, average}
}

// rank orders findings: alarms come first, and among them those about a single value, which are easier to act on.
func (f finding) rank() int {
	switch {
	case f.score < subdued:
		return 3
	case f.score < Alarm:
		return 2
	case f.kind >= brokenRelation:
		return 1
	}
	return 0
}

// reasons returns the most important findings, with one for each column.
func (o *observation) reasons() (list []finding) {
	slices.SortStableFunc(o.findings, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.score, a.score))
	})
	for _, f := range o.findings {
		incidental := f.score < subdued && o.findings[0].score >= subdued
		if incidental || len(list) == maxReasons {
			break
		}
		if !slices.ContainsFunc(list, func(other finding) bool { return bytes.Equal(other.column, f.column) }) {
			list = append(list, f)
		}
	}
	return list
}

// sentence describes a finding for people.
func (f finding) sentence() string {
	subject := string(excerpt.Clip(f.column))
	if f.text != nil {
		subject += fmt.Sprintf(" is %.100q", f.text)
	}
	if f.kind == rareCombination && f.text != nil {
		return subject + ", which is unusual with the other values"
	}

	// Use enough digits to distinguish the value from the expected number.
	digits := 4
	for digits < 15 && math.Abs(f.value-f.expected) < math.Abs(f.value)*math.Pow10(2-digits) && f.value != f.expected {
		digits++
	}
	return fmt.Sprintf(wordings[f.kind].format, subject, rounded(f.value, digits), rounded(f.expected, digits))
}

// rounded formats a number with the given number of digits, and with more if that avoids an exponent.
func rounded(x float64, digits int) string {
	if size := math.Abs(x); size >= math.Pow10(digits)-1 && size < 1e15 {
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return strconv.FormatFloat(x, 'g', digits, 64)
}

// ExplainFrom makes a Detector find reasons for all scores from a threshold on, even below 2. It has no effect on scores.
// The threshold 0 restores the default.
func (s *Scratch) ExplainFrom(threshold float64) { s.observation.threshold = threshold }

// AppendReasons appends the reasons for the last score that a Detector has computed with the scratch, as
// [[key, kind, value, expected, sentence]…]. The datum must not have changed since.
func (s *Scratch) AppendReasons(b []byte) []byte {
	list := s.observation.reasons()
	b = mpack.AppendArrayHeader(b, len(list))
	for _, f := range list {
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 5), excerpt.Clip(f.column))
		b = mpack.AppendRaw(b, wordings[f.kind].name)
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, f.value), f.expected)
		b = mpack.AppendRaw(b, f.sentence())
	}
	return b
}
