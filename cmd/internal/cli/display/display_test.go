package display

import (
	"strings"
	"testing"
)

func TestSize(t *testing.T) {
	for bytes, want := range map[int64]string{
		0: "0 kB", 1: "1 kB", 999_000: "999 kB", 999_001: "1.0 MB", 9_940_000: "9.9 MB", 9_960_000: "10 MB",
		999_400_000: "999 MB", 999_600_000: "1.0 GB", 250e9: "250 GB",
	} {
		if got := Size(bytes); got != want {
			t.Errorf("%d: %s, want %s", bytes, got, want)
		}
	}
}

func TestTables(t *testing.T) {
	var got strings.Builder
	if err := Table(&got, [][]string{{"NAME", "N", ""}, {"日本語", "10", ""}, {"a\tb", "2"}}); err != nil {
		t.Fatal(err)
	}
	NumberTable(&got, [][]string{{"a", "1", "#"}, {"bb", "100", "###"}}, 2)
	const want = `NAME    N
日本語  10
a\tb    2
   a    1  #
  bb  100  ###
`
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
}
