package compat

// This file has the differences that TestNightlyLearn permits.

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// nightlyCorrection permits differences from a release, because the release has misread an input. A note in the changelog is
// no reason for an entry.
type nightlyCorrection struct {
	release, input string
	differences    []string
	proof
}

// proof is a test that shows a release's result to be wrong.
type proof struct{ file, test string }

var (
	localDates      = proof{"cmd/internal/commands/learn/dates_test.go", "TestNotationsGiveTheAnswersOfISO"}
	codesAreNoDates = proof{"cmd/internal/commands/learn/codes_test.go", "TestCodesAreNoDates"}
	likeCodes       = proof{"cmd/internal/tabular/dates/codes_test.go", "TestLikeCodes"}
	japaneseText    = proof{"cmd/internal/tabular/dataset/charset/encoding_test.go", "TestJapaneseFiles"}
	chineseWarning  = proof{"cmd/internal/commands/learn/encoding_test.go", "TestWarningNamesChineseAndKorean"}
	subheaders      = proof{"cmd/internal/tabular/dataset/layout/layout_test.go", "TestSubheaders"}
	gapInFirstRow   = proof{"cmd/internal/tabular/dataset/layout/layout_test.go", "TestEmptyFieldInFirstRow"}
	rowOfUnits      = proof{"cmd/internal/tabular/dataset/delimited/table_test.go", "TestForms"}
	numbersAsNames  = proof{"cmd/internal/tabular/dataset/layout/evidence_test.go", "TestNumbersAsNames"}
)

// otherKeys are the differences if a release has taken the wrong row for the header. A server refuses a model with other keys.
var otherKeys = []string{"configuration: keys", "new model: shape", "refused load: new model", "refused load: stored model"}

var nightlyCorrections = []nightlyCorrection{
	{"1.6.0", "local times", []string{"configuration: at", "new model: prediction"}, localDates},
	{"1.6.0", "local days", []string{"configuration: at", "new model: prediction"}, localDates},
	{"1.6.0", "local times of a detector", []string{"configuration: at"}, localDates},
	{"1.6.0", "Shift-JIS", []string{"new model: word"}, japaneseText},
	{"1.6.0", "Shift-JIS, hashes", []string{"new model: word"}, japaneseText},
	{"1.6.0", "survey", []string{"learn: rows", "new model: shape", "stored model: shape"}, subheaders},
	{"1.6.0", "units", otherKeys, rowOfUnits},
	{"1.6.0", "no header, gap", append([]string{"learn: rows", "stored model: shape"}, otherKeys...), gapInFirstRow},

	// The release garbled these words as Windows-1252. They are now garbled as EUC-JP, but a warning names the right encoding.
	{"1.6.0", "GBK, hashes", []string{"new model: word"}, chineseWarning},

	{"1.7.0", "dummies as names", []string{"learn: exit code"}, numbersAsNames},
	{"1.7.0", "years as names", append([]string{"learn: rows"}, otherKeys...), numbersAsNames},
	{"1.7.0", "versions", []string{"configuration: version"}, codesAreNoDates},
	{"1.7.0", "kernels", []string{"configuration: system"}, likeCodes},
}

// expectValidEntries fails for each correction that has no proof, or that no comparison would use.
func expectValidEntries(t *testing.T, inputs []nightlyInput) {
	for _, c := range nightlyCorrections {
		hasInput := slices.ContainsFunc(inputs, func(in nightlyInput) bool { return in.name == c.input })
		hasRelease := slices.ContainsFunc(releasesSince(firstNightly), func(r release) bool { return r.number == c.release })
		if !hasInput || !hasRelease || len(c.differences) == 0 {
			t.Errorf("the correction of %q for %s matches nothing", c.input, c.release)
		}
		if !strings.Contains(string(readFile(t, root, c.file)), "\nfunc "+c.test+"(t *testing.T)") {
			t.Errorf("%s lacks the test %s for the correction of %q", c.file, c.test, c.input)
		}
	}
}

// expectOnlyEntries fails for each difference that is no correction, and for each correction that is not needed.
func expectOnlyEntries(t *testing.T, r release, input string, found differences) {
	for _, c := range nightlyCorrections {
		if c.release != r.number || c.input != input {
			continue
		}
		for _, name := range c.differences {
			if found[name] == "" {
				t.Errorf("the correction %q is not needed", name)
			}
			delete(found, name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("BREAK %s: %s", name, found[name])
	}
}
