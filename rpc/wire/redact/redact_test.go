package redact

import (
	"bytes"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// exposesRows reports whether a value can have a datum, or a field that should have been replaced.
func exposesRows(t *service.Type, redacted bool) bool {
	if t.Elem != nil {
		return exposesRows(t.Elem, redacted && t.Kind == service.List) // maps are copied as they are
	}

	fields := slices.Concat(t.Fields(), optional.All(t.Name))
	return t.Kind == service.Datum || slices.ContainsFunc(fields, func(f service.Field) bool {
		if replacements[member{t.Name, f.Name}] != nil {
			return !redacted
		}
		return exposesRows(f.Type, redacted)
	})
}

func TestOpenMethodsReturnNoRows(t *testing.T) {
	open := map[string]bool{}
	for _, s := range service.Services() {
		for _, m := range slices.Concat(s.Methods, service.Common(), service.Unnamed()) {
			if m.Query && (m.Role != service.Read || exposesRows(m.Result.Type, Needed(m.Name))) {
				t.Errorf("%s.%s must not be open to the role query", s.Type, m.Name)
			}
			if other, seen := open[m.Name]; seen && other != m.Query {
				t.Errorf("the services disagree about %s, but a gateway decides by the name alone", m.Name)
			}
			open[m.Name] = m.Query
		}
	}
}

// columns returns a result of get_columns with one column.
func columns(t testing.TB, fields ...any) []byte {
	t.Helper()
	encoded, err := rpc.AppendArgs(nil, fields)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestColumns(t *testing.T) {
	classifier, _ := service.Lookup("classifier")
	result := columns(t, "pay", "number", true, 9, -2.5, 81000.0, 0, []any{[]any{"secret", 3}}, 7, "examples -2.5 to 81,000", "a later field")
	want := columns(t, "pay", "number", true, 9, -1.0, 1.0, 0, []any{}, 7, "queries differ from the examples; the details need the role read")

	if got, err := Result(classifier, "get_columns", result); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if got, err := Result(classifier, "get_columns", result[:len(result)-1]); err == nil {
		t.Errorf("a truncated result gives %q", got)
	}
	if got, err := Result(nil, "get_columns", result); err == nil {
		t.Errorf("an unknown service gives %q", got)
	}
}

func TestReasons(t *testing.T) {
	anomaly, _ := service.Lookup("anomaly")
	result, _ := rpc.AppendArgs(nil, 4.5, []any{[]any{"pay", "jump", 5.0, 81000.0, "pay has jumped to 5 from 81000"}})
	want, _ := rpc.AppendArgs(nil, 4.5, []any{[]any{"pay", "jump", 0.0, 0.0, ""}})
	if got, err := Result(anomaly, "explain", result); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// Redacting a result a second time changes nothing.
func FuzzResult(f *testing.F) {
	classifier, _ := service.Lookup("classifier")
	f.Add(columns(f, "pay", "number", true, 9, -2.5, 8.0, 0, []any{[]any{"secret", 3}}))
	f.Fuzz(func(t *testing.T, result []byte) {
		once, err := Result(classifier, "get_columns", result)
		if err != nil {
			return
		}
		if twice, err := Result(classifier, "get_columns", once); err != nil || !bytes.Equal(once, twice) {
			t.Errorf("%q becomes %q, %v", once, twice, err)
		}
	})
}

// The errors of single examples would show their targets.
func TestLatestExamplesAreDropped(t *testing.T) {
	regression, _ := service.Lookup("regression")
	window := []any{0, 0.0, 0.0}
	result, err := rpc.AppendArgs(nil, 0, 0.0, 0.0, window, window, []any{}, 0, []any{})
	if err != nil {
		t.Fatal(err)
	}

	got, err := Result(regression, "get_evaluation", optional.AppendWithLatest(nil, result, []byte("secret")))
	if err != nil || bytes.Contains(got, []byte("secret")) {
		t.Errorf("got %q, %v", got, err)
	}
}
