package texts

import (
	"slices"
	"strings"
	"testing"
)

func TestParseFastText(t *testing.T) {
	for line, want := range map[string][]string{ // the text, and then the labels
		"__label__a one, two":            {"one, two", "a"},
		"one  two\t__label__a":           {"one two", "a"},
		"__label__a __label__b one":      {"one", "a", "b"},
		"__label__東京\u3000雨":             {"雨", "東京"},
		"__label__ x__label__a __label_": {"__label__ x__label__a __label_"},
		"__label__a":                     {"", "a"},
	} {
		labels, text := ParseFastText(line)
		if got := append([]string{text}, labels...); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestAreFastText(t *testing.T) {
	for text, want := range map[string]bool{
		"__label__a one\nno label\ntwo __label__b": true,
		"__label__a,one\n__label__b,two":           false,
		"what does __label__a mean\nhello":         false,
	} {
		if got := AreFastText(strings.Split(text, "\n")); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

var intents = Known{Names: []string{"text", "label", ""}, Labels: []string{"alarm", "weather"}}

func TestAreTable(t *testing.T) {
	for text, want := range map[string]bool{
		"what is the weather":                    false,
		"text me the label":                      false,
		"please, wake me\nhello, you":            false,
		"pay 1,000 now\nsend 2,500 to me":        false,
		"[urgent] call me\n\"quoted\", she said": false,
		"你好,世界\n好\n一,二,三":                        false,
		"Text":                                   true,
		"text label":                             true,
		"Report\n\"id\",\"text\"\nhello, you":    true,
		"id,body\na,hello\nb,hello, you":         true,
		"wake me, alarm\nis it hot, weather":     true,
		"wake me\tx\nis it hot\ty":               true,
		"\"a, b\",x\n\"c,d,e,f\",y":              true,
		"1.5 2 a\n3 4 b":                         true,
		`{"body": "hello"`:                       true,
		"[":                                      true,
	} {
		if got := intents.AreTable(strings.Split(text, "\n")); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzLines(f *testing.F) {
	f.Add("__label__a one\x00__label__ two,\"three\";4")
	f.Fuzz(func(t *testing.T, line string) {
		labels, text := ParseFastText(line)
		more, again := ParseFastText(text)
		if slices.Contains(labels, "") || len(more) > 0 || again != text {
			t.Errorf("the labels are %q, and the text is %q", labels, text)
		}
		if intents.IsHeader(line) && !intents.AreTable([]string{line}) {
			t.Error("a header begins no table")
		}
	})
}
