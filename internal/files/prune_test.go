package files

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// remaining adds copies with some sizes one by one, prunes after each, and returns the sizes of those that are left.
func remaining(t *testing.T, sizes ...int64) (left []int64) {
	t.Helper()
	prefix := filepath.Join(t.TempDir(), "model[1].")
	for i, size := range sizes {
		dir := fmt.Sprintf("%s%03d%s", prefix, i, PreviousSuffix)
		if err := os.MkdirAll(filepath.Join(dir, "inner"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "inner", "data"), make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := Prune(Copies(prefix, PreviousSuffix), DirSize); err != nil {
			t.Fatal(err)
		}
	}

	for _, path := range Copies(prefix, PreviousSuffix) {
		left = append(left, DirSize(path))
	}
	return left
}

func TestWhichCopiesStay(t *testing.T) {
	for _, test := range []struct {
		name        string
		sizes, want []int64
	}{
		{"alike", []int64{100, 103, 98, 101, 99}, []int64{101, 99}},
		{"growing", []int64{1, 10, 100, 1000}, []int64{100, 1000}},
		{"all empty", []int64{0, 0, 0, 0}, []int64{0, 0}},
		{"empty after full", []int64{100, 101, 0, 0, 0, 0}, []int64{101, 0, 0}},
		{"just below half", []int64{101, 50, 50, 50}, []int64{101, 50, 50}},
		{"half", []int64{100, 50, 50}, []int64{50, 50}},
		{"empty after a smaller model", []int64{1000, 300, 1, 1, 1}, []int64{1000, 300, 1, 1}},
		{"full again", []int64{100, 0, 0, 90}, []int64{0, 90}},
	} {
		if got := remaining(t, test.sizes...); !slices.Equal(got, test.want) {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

func TestCopiesStayBelowFourTimesTheLargest(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		sizes := make([]int64, 1+random.IntN(30))
		for i := range sizes {
			sizes[i] = 1 + random.Int64N(1<<random.IntN(40))
		}

		var total int64
		for i, deletable := range surplus(sizes) {
			if !deletable {
				total += sizes[i]
			}
		}
		if largest := slices.Max(sizes); total >= 4*largest || 2*total < largest {
			t.Fatalf("%d bytes stay of %v", total, sizes)
		}
	}
}

func TestCopyFromAWrongClockIsTheLatest(t *testing.T) {
	if got := EndingWith([]string{"1970", "2026", "2027"}, "1970"); !slices.Equal(got, []string{"2026", "2027", "1970"}) {
		t.Errorf("the order is %q", got)
	}
}
