package rows

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const withNGrams = `"t": {"kind": "text", "ngrams": true, "guessed": true}`

func readRow(t *testing.T, pairs ...any) *Row {
	t.Helper()
	row := new(Row)
	if err := reader(t, withNGrams).Read(nil, new(mpack.NewReader(encode(pairs...))), row); err != nil {
		t.Fatal(err)
	}
	return row
}

// list returns some words of a row, with their counts if they repeat.
func list(row *Row, span Span) string {
	var all []string
	for _, w := range row.Words[span.From:span.To] {
		text := string(w.Text)
		if w.Count > 1 {
			text += fmt.Sprint("*", w.Count)
		}
		all = append(all, text)
	}
	return strings.Join(all, "|")
}

func TestNGrams(t *testing.T) {
	long := strings.Repeat("a", 40)
	for _, c := range []struct{ text, pairs, sequences string }{
		{"Card", "^ card", " ca|car|ard|rd "},
		{"to ME, to me", "^ to|to me*2|me to", " to*2|to *2| me*2|me *2"},
		{"a-b 👍", "^ a|a b|b 👍", " a | b | 👍 "},
		{"Éa", "^ éa", " éa|éa "},
		{"날씨 tv가", "^ 날씨|날씨 tv가", "날|씨| 날|날씨|씨 |t|v|가| t|tv|v가|가 "},
		{"明日の天気 ok", "^ 明日の天気|明日の天気 ok", " 明日|明日の|日の天|の天気|天気 | ok|ok "},
		{"a\xff", "^ a\xff", " a\xff|a\xff "},
		{"?!", "", ""},
		{long + " " + long, "^ " + long, " aa*2|aaa*76|aa *2"},
		{long + long, "", ""},
	} {
		row := readRow(t, "t", c.text, "other", "has no option")
		if len(row.NGrams) != 1 {
			t.Fatalf("%q: %d texts have n-grams", c.text, len(row.NGrams))
		}
		g := row.NGrams[0]
		if pairs, sequences := list(row, g.Pairs), list(row, g.Sequences); pairs != c.pairs || sequences != c.sequences {
			t.Errorf("%q has %q and %q, want %q and %q", c.text, pairs, sequences, c.pairs, c.sequences)
		}
	}
}

// Stored models know their features only by their hashes.
func TestHashesOfNGramsStay(t *testing.T) {
	const want uint64 = 0xe66780a065ac1cf7
	if got := readRow(t, "t", "the cat 날씨").Print; got != want {
		t.Errorf("the sum of the hashes is %#x, want %#x", got, want)
	}
}

func TestLongTextHasFewNGrams(t *testing.T) {
	var spaced, unspaced strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&spaced, "w%x ", i*7919)
		unspaced.WriteRune(rune(0x4e00 + i))
	}

	for _, text := range []string{spaced.String(), unspaced.String()} {
		g := readRow(t, "t", text).NGrams[0]
		if n := g.Sequences.To - g.Pairs.From; n < 100 || n > 2*maxPassage || g.Share > 0.05 {
			t.Errorf("%.20q has %d n-grams with the share %v", text, n, g.Share)
		}
	}
}

func TestWordOfSequence(t *testing.T) {
	g := readRow(t, "t", "my wether 明日の天気").NGrams[0]
	for sequence, want := range map[string]string{" my": "my", "my ": "my", " we": "wether", "eth": "wether", "er ": "wether", "日の天": "日の天", " 明日": "明日"} {
		if got := string(g.WordOf([]byte(sequence))); got != want {
			t.Errorf("%q is from %q, want %q", sequence, got, want)
		}
	}
}
