package fv

import (
	"strings"
	"testing"
)

func TestAddWords(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{"to be\nor  not", "to be or not"},
		{"Äpfel, слово 한국어 단어", "Äpfel, слово 한국어 단어"},
		{"徳川家康", "徳 川 徳川 家 川家 康 家康"},
		{"Jubatusは速い。とても", "Jubatus は 速 は速 い 速い と て とて も ても"},
		{"東京、「大阪」", "東 京 東京 大 阪 大阪"},
		{"(東)x", "( 東 )x"},
		{"\xe3\x81", "\xe3\x81"}, // half a character
		{"", ""},
	} {
		var c tokenCounter
		c.addWords([]byte(test.text))
		var got []string
		for _, token := range c.tokens {
			got = append(got, string(token.bytes))
		}
		if got := strings.Join(got, " "); got != test.want {
			t.Errorf("%q has %q, want %q", test.text, got, test.want)
		}
	}
}
