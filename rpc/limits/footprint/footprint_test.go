package footprint

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func train() *service.Method {
	s, _ := service.Lookup("classifier")
	m, _ := s.Method("train")
	return m
}

// examples returns the argument of train with n times a datum of a text and some numbers.
func examples(t testing.TB, n int, text string, numbers int) []byte {
	datum := []any{[]any{[]any{"t", text}}, slices.Repeat([]any{[]any{"x", 1.0}}, numbers)}
	b, err := rpc.AppendArgs(nil, slices.Repeat([]any{[]any{"label", datum}}, n)...)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestEstimate(t *testing.T) {
	for _, test := range []struct {
		n                int
		text             string
		numbers          int
		values, features int64
	}{
		{1, "one", 0, 1, 1},
		{1, "a b,c 寿司", 10, 11, 16},
		{10 * chunk, "a b", 4, 5 * chunk, 6},
		{1, strings.Repeat("a ", 2*maxFeatures), 0, 1, maxFeatures},
	} {
		got := Estimate(train(), mpack.NewReader(examples(t, test.n, test.text, test.numbers)))
		if want := perValue*test.values + perFeature*test.features; got != want {
			t.Errorf("%d times %.20q and %d numbers: %d, want %d", test.n, test.text, test.numbers, got, want)
		}
	}
}

func TestReserve(t *testing.T) {
	const numbers = 20000
	l := NewLimit(2 * numbers * (perValue + perFeature))
	reserve := func(n int) (int64, error) {
		return l.Reserve(t.Context(), new(rpc.Request), train(), mpack.NewReader(examples(t, 1, "", n)))
	}
	if _, err := reserve(2 * numbers); !errors.Is(err, rpc.ErrTooLarge) {
		t.Errorf("more than the limit: %v", err)
	}
	first, err := reserve(numbers)
	if err != nil || l.free.TryAcquire(first) {
		t.Fatalf("half of it: %d, %v", first, err)
	}
	go l.Release(first)
	if second, err := reserve(numbers); second != first || err != nil {
		t.Errorf("after waiting: %d, %v", second, err)
	}
}

func FuzzEstimate(f *testing.F) {
	f.Add(examples(f, 2, "a b", 3))
	f.Fuzz(func(t *testing.T, args []byte) {
		if n := Estimate(train(), mpack.NewReader(args)); n < 0 || n > (perValue+perFeature)*int64(len(args)) {
			t.Errorf("%d bytes for %d", n, len(args))
		}
	})
}
