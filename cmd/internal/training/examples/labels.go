package examples

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// knownLabels are the labels that a model has learned, which a file may spell in another way.
type knownLabels struct {
	all     map[string]bool
	byValue map[string]string // by the result of valueOf; "" if several labels have that value
}

func newKnownLabels(labels []string) knownLabels {
	k := knownLabels{map[string]bool{}, map[string]string{}}
	for _, label := range labels {
		if k.all[label] {
			continue
		}
		value := valueOf(label)
		if _, taken := k.byValue[value]; taken {
			k.byValue[value] = ""
		} else {
			k.byValue[value] = label
		}
		k.all[label] = true
	}
	return k
}

// valueOf returns the same text for all spellings of a number, a boolean or a name. The spellings of a name may differ in
// case, Unicode form, blanks or a final period. The case of a single letter counts, as it does in the genotypes Aa and AA.
func valueOf(label string) string {
	if x, ok := cell.Bool([]byte(label)); ok {
		return display.Number(x)
	}

	name := strings.Join(strings.Fields(strings.TrimSuffix(fold(label), ".")), " ")
	first, _ := utf8.DecodeRuneInString(name)
	oneLetter := strings.Trim(name, string(first)) == ""
	if _, isNumber := cell.Point.Parse(name); isNumber || oneLetter {
		return canonical(cell.Point, norm.NFC.String(label))
	}
	return name
}

// canonical returns the label that a text stands for: 1.0 and +1 are the label 1. Long ids keep their digits.
func canonical(n cell.Notation, text string) string {
	if x, ok := parse(n, text); ok && math.Abs(x) < cell.MaxExact {
		return display.Number(x)
	}
	return text
}

// labelOf returns the label that a value of the label's column stands for.
func (c *Converter) labelOf(v *dataset.Value) string {
	column, label := &c.Columns[c.Label], Text(v)
	if c.known.all[label] {
		return label
	}
	if v.Kind == dataset.Number && v.Text != "" && c.known.all[display.Number(v.Number)] { // a long id that was learned rounded
		return display.Number(v.Number)
	}
	if column.forced {
		return label
	}

	if v.Kind != dataset.Number {
		label = c.plainLabel(label)
	}
	if c.known.all[label] || v.Kind == dataset.Number && len(c.known.all) == 0 {
		return label
	}
	value := valueOf(label)
	if same := c.known.byValue[value]; same != "" {
		return same
	}

	if c.spellings == nil {
		c.spellings = c.labelGroups()
	}
	if texts := c.spellings[value]; texts != nil {
		return c.plainLabel(texts[0])
	}
	return label
}

// sharedLabel is like labelOf, but interns the string for all rows with the same spelling. The interned string
// stays in the processor's cache, and does not keep a row in memory.
func (c *Converter) sharedLabel(v *dataset.Value) string {
	if v.Kind == dataset.Number {
		return c.labelOf(v)
	}
	label, ok := c.labels[v.Text]
	if !ok {
		if c.labels == nil || len(c.labels) == maxSeen {
			c.labels = map[string]string{}
		}
		label = strings.Clone(c.labelOf(v))
		c.labels[strings.Clone(v.Text)] = label
	}
	return label
}

// plainLabel returns a text of the label's column, in the shortest form if it is a number.
func (s *schema) plainLabel(text string) string {
	if s.stats[s.Label].isNumber() {
		text = cell.Narrow(text)
	}
	return canonical(s.Columns[s.Label].spelling.Notation, text)
}

// labelGroups returns the spellings of each label in the first rows, the most frequent first, by the result of valueOf.
func (s *schema) labelGroups() map[string][]string {
	seen, groups := s.stats[s.Label].seen, map[string][]string{}
	byFrequency := func(a, b string) int { return cmp.Or(cmp.Compare(seen[b].n, seen[a].n), cmp.Compare(a, b)) }
	for _, text := range slices.SortedFunc(maps.Keys(seen), byFrequency) {
		value := valueOf(s.plainLabel(text))
		groups[value] = append(groups[value], text)
	}
	return groups
}

// LabelWarnings returns warnings about the values in the first rows that may be different labels, such
// as the versions 1.1 and 1.10, but are learned as the same one.
func (c *Converter) LabelWarnings() (all []string) {
	if c.Type != "classifier" || c.Columns[c.Label].forced {
		return nil
	}

	groups := c.labelGroups()
	for _, value := range slices.Sorted(maps.Keys(groups)) {
		texts := groups[value]
		label := c.labelOf(&dataset.Value{Text: texts[0]})
		code := texts[0] != label && cell.HasDigit(texts[0]) && strings.ContainsAny(texts[0], "eE") // such as 2E3
		merged := slices.ContainsFunc(texts[1:], func(text string) bool { return !c.known.all[text] && cell.Narrow(text) != cell.Narrow(texts[0]) })
		if (merged || code) && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the label %s stands for %s. --text %s keeps labels as they are written",
				display.Cut(label, 40), display.Some(texts), shell.Quote(c.Columns[c.Label].Name)))
		}
	}
	return all
}

var (
	abbreviation = regexp.MustCompile(`^[A-Z]{2,5}$|^(?i:europe|asia|africa|latam)$`)
	answerWord   = regexp.MustCompile(`^(YES|NO|TRUE|FALSE|OK|PASS|FAIL|GOOD|BAD|HIGH|LOW|POS|NEG|MALE)$`)
)

// LabelsResembleNA reports whether most labels of a classifier are abbreviations or regions, among which NA could be one.
func (c *Converter) LabelsResembleNA() bool {
	labels, similar := c.stats[c.Label].seen, 0
	for label := range labels {
		if abbreviation.MatchString(label) && !answerWord.MatchString(label) {
			similar++
		}
	}
	return 2*similar > len(labels)
}

// checkList fails if the label of a row in a sparse format is a list such as 1,2, or has costs as in 1:0.5, unless
// labels are taken as they are written.
func (c *Converter) checkList(line int, label string) error {
	if !c.Format().Sparse() || !strings.ContainsAny(label, ",:") || c.Columns[c.Label].forced || c.known.all[label] {
		return nil
	}
	return fmt.Errorf("%s: the label %q is a list or has costs, but a row can have only one label. --text label takes it as it is written",
		c.Where(line), display.Cut(label, 40))
}

// checkLists applies checkList to the rows in memory before any is learned, and returns the first error.
func (c *Converter) checkLists() error {
	if !c.Format().Sparse() || c.Label == noLabel {
		return nil
	}
	for line, v := range c.First.Column(c.Label) {
		if err := c.checkList(line, v.Text); err != nil {
			return err
		}
	}
	return nil
}
