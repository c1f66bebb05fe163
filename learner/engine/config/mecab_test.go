package config

import (
	"fmt"
	"strings"
	"testing"
)

// configuration defines the type "words", and has two rules for the type used.
func configuration(arg, used string) []byte {
	return fmt.Appendf(nil, `{"converter": {"string_rules": [{"type": %q}, {"type": %[1]q}],
		"string_types": {"words": {"method": "dynamic", "path": "/lib/libmecab_splitter.so", "arg": %q}}}}`, used, arg)
}

func TestWarnings(t *testing.T) {
	for _, arg := range []string{
		"-d dic/mecab-ipadic-neologd", "-d/dic/unidic", "--dicdir=/ipadic/juman", "--dicdir naist-jdic", "-d",
		"-d ipadic -d unidic", "-Owakati -r my.rc", "--rcfile=my.rc", "-a", "-p", "-M 3", "-x unknown", "--eos-format= -a",
	} {
		if got := MecabWarnings(configuration(arg, "words")); len(got) != 1 || !strings.Contains(got[0], arg) {
			t.Errorf("%q: %q, want one warning", arg, got)
		}
		if got := MecabWarnings(configuration(arg, "space")); got != nil {
			t.Errorf("%q in an unused type: %q", arg, got)
		}
	}
	for _, arg := range []string{
		"", "-d /usr/lib64/mecab/dic/ipadic", "-d/dic/ipadic-utf8/", "--dicdir=mecab-ipadic-2.7.0-20070801", "-O wakati --dicdir ipadic",
	} {
		if got := MecabWarnings(configuration(arg, "words")); got != nil {
			t.Errorf("%q: %q, want no warning", arg, got)
		}
	}
}

func FuzzChangesWords(f *testing.F) {
	f.Add("-Owakati --dicdir=unidic -d")
	f.Fuzz(func(t *testing.T, arg string) {
		if changesWords(arg) != changesWords("-d ipadic "+arg) {
			t.Errorf("naming the built-in dictionary changes the result for %q", arg)
		}
	})
}
