package skew

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Cause is a kind of skew. It is a label of a metric.
type Cause string

// The values of the metric label, one for each way in which queries can differ from the examples.
const (
	Missing  Cause = "missing"
	Kind     Cause = "kind"
	Range    Cause = "range"
	Zone     Cause = "zone"
	Unseen   Cause = "unseen"
	Constant Cause = "constant"
)

// Finding is how the queries differ from the examples in a column.
type Finding struct {
	Key   string
	Cause Cause
	Text  string // describes both sides, and can quote their values
}

func (f Finding) String() string { return fmt.Sprintf("%s: %s", printable(f.Key), f.Text) }

const (
	maxFindings = 32

	fewestQueries = 16  // the queries that any finding needs
	variedQueries = 100 // the distinct queries that a finding about a distribution needs

	// grossShare is the share of the queries that must differ. It is below a half, so that one of two callers is noticed.
	grossShare = 0.35
)

// rule returns a finding without a key, or nil.
type rule func(c *column, q *queries) *Finding

// rules lists the more specific rules first.
var rules = []rule{missing, otherKind, otherZone, unseen, outOfRange, constant, otherScale}

// compare returns at most one finding for each column, in the order of the keys.
func compare(q *queries) (findings []Finding) {
	if q.rows < fewestQueries {
		return nil
	}

	for _, c := range q.columns {
		c.stuck = c.isStuck()
	}

	for _, key := range slices.Sorted(maps.Keys(q.columns)) {
		for _, rule := range rules {
			if f := rule(q.columns[key], q); f != nil {
				findings = append(findings, Finding{key, f.Cause, f.Text})
				break
			}
		}
		if len(findings) == maxFindings {
			break
		}
	}
	return findings
}

func differs(cause Cause, queries, examples string) *Finding {
	return &Finding{Cause: cause, Text: fmt.Sprintf("queries have %s, examples %s", queries, examples)}
}

func share(part, whole int) float64 { return float64(part) / float64(max(whole, 1)) }

// missing finds a key that the queries lack. Optional values often come in runs, so a partial lack counts only
// for a key that every example has, or if a similar key replaces it.
func missing(c *column, q *queries) *Finding {
	e := c.examples
	lacking := share(q.rows-c.present, q.rows)
	if lacking < grossShare {
		return nil
	}

	replacement, similar := q.replacement(e.Key, q.rows-c.present)
	required := e.Share == 1
	usual := e.Share >= 0.5
	if e.Share == 0 { // the share is unknown, so only a new key in its place is evidence
		usual = replacement != ""
	}
	vanished := c.present == 0 && usual
	if !required && !vanished && !similar {
		return nil
	}

	text := fmt.Sprintf("%.0f%% of the queries lack it, but %s examples have it", 100*lacking, count(e.Count))
	if replacement != "" {
		text += ", and the queries have the unknown key " + quote(replacement)
	}
	return &Finding{Cause: Missing, Text: text}
}

// replacement returns the unknown key that has most likely replaced a key which some queries lack, or "". It also
// reports whether the two differ only in case, punctuation or an enclosing object.
func (q *queries) replacement(key string, lacking int) (name string, similar bool) {
	var frequent []string
	for other, n := range q.unknown {
		if n >= fewestQueries {
			frequent = append(frequent, other)
		}
	}
	slices.Sort(frequent)

	for _, other := range frequent {
		if letters(other) == letters(key) || strings.HasSuffix(other, "/"+key) {
			return other, true
		}
		if 2*q.unknown[other] >= lacking {
			name = cmp.Or(name, other)
		}
	}
	return name, false
}

// letters returns the letters and digits of a text in lower case.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// otherKind finds values such as texts in a column of numbers. In a column that has always had several kinds, it takes more of them.
func otherKind(c *column, _ *queries) *Finding {
	e := c.examples
	if c.misfits < fewestQueries || share(c.misfits, c.present) < grossShare+e.OtherKinds {
		return nil
	}
	return differs(Kind, c.misfit, plurals[e.Kind])
}

// otherZone finds times whose offsets the examples never had, if those are from one zone.
func otherZone(c *column, _ *queries) *Finding {
	e := c.examples
	var learned []int32
	for _, v := range e.Offsets {
		if offset, ok := cell.ParseOffset(v.Text); ok {
			learned = append(learned, offset)
		}
	}
	oneZone := len(learned) == 1 || len(learned) == 2 && hoursApart(learned[0], learned[1]) <= 1
	if !oneZone || total(e.Offsets) < fewestExamples {
		return nil
	}

	foreign := slices.DeleteFunc(slices.Clone(c.offsets), func(offset int32) bool {
		// A difference of an hour may be daylight saving time, but one from UTC is more likely a conversion.
		seasonal := len(learned) == 1 && hoursApart(offset, learned[0]) <= 1 && offset != 0 && learned[0] != 0
		return seasonal || slices.Contains(learned, offset)
	})
	if len(foreign) < fewestQueries || share(len(foreign), c.present) < grossShare {
		return nil
	}

	f := differs(Zone, "times at "+string(cell.AppendOffset(nil, foreign[0])), "at "+string(cell.AppendOffset(nil, learned[0])))
	f.Text += `, and the column declares no "zone"`
	return f
}

func hoursApart(a, b int32) float64 { return math.Abs(float64(a-b)) / 3600 }
