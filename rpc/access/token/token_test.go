package token

import (
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
)

func add(t *testing.T, file []byte, token Token) (changed []byte, secret string) {
	t.Helper()
	changed, secret, err := Add(file, token)
	if err != nil {
		t.Fatal(err)
	}
	return changed, secret
}

func TestTokens(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	file, reader := add(t, []byte("# for dashboards"), Token{Name: "grafana", Role: role.Read})
	file, operator := add(t, file, Token{Name: "operator", Role: role.Admin, Expires: now.Add(time.Hour)})
	if strings.Contains(string(file), reader) || !strings.HasPrefix(reader, "jbt_") || reader == operator {
		t.Errorf("tokens %s, %s in\n%s", reader, operator, file)
	}
	if _, _, err := Add(file, Token{Name: "grafana", Role: role.Write}); err == nil {
		t.Error("two tokens have the same name")
	}
	all, err := Parse(file)
	if err != nil || len(all) != 2 {
		t.Fatalf("%v, %v", all, err)
	}
	for _, test := range []struct {
		secret string
		at     time.Time
		want   string
	}{
		{reader, now, "grafana"},
		{operator, now, "operator"},
		{operator, now.Add(time.Hour), ""},
		{operator + "x", now, ""},
		{"", now, ""},
	} {
		if got, ok := Find(all, test.secret, test.at); got.Name != test.want || ok != (test.want != "") {
			t.Errorf("%q belongs to %q, want %q", test.secret, got.Name, test.want)
		}
	}

	if file, err = Remove(file, "grafana"); err != nil {
		t.Fatal(err)
	}
	all, err = Parse(file)
	if _, ok := Find(all, reader, now); ok || err != nil || !strings.HasPrefix(string(file), "# for dashboards\noperator admin ") {
		t.Errorf("%v in\n%s", err, file)
	}
	if _, err := Remove(file, "grafana"); err == nil {
		t.Error("no error for a token that does not exist")
	}
}

func TestInvalid(t *testing.T) {
	hash := strings.Repeat("0", 64)
	for _, line := range []string{
		"a", "a read", "a node " + hash, "a none " + hash, "a read " + hash[1:], "a read " + hash + "0",
		"a read " + hash[1:] + "x", "a read " + hash + " tomorrow", "a read " + hash + " 2026-12-24T00:00:00Z x",
	} {
		if _, err := Parse([]byte("\n" + line)); err == nil || !strings.HasPrefix(err.Error(), "line 2 ") {
			t.Errorf("%s: error %v", line, err)
		}
	}
	for _, token := range []Token{
		{Name: "", Role: role.Read}, {Name: "a b", Role: role.Read}, {Name: "#a", Role: role.Read}, {Name: "a\x1b", Role: role.Read},
		{Name: "a", Role: role.Node}, {Name: "a"},
	} {
		if _, _, err := Add(nil, token); err == nil {
			t.Errorf("%+v is accepted", token)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("a read " + strings.Repeat("0", 64) + " 2026-12-24T00:00:00Z\n# b"))
	f.Fuzz(func(t *testing.T, file []byte) {
		all, err := Parse(file)
		if err != nil {
			return
		}
		changed, secret, err := Add(file, Token{Name: "a-new-one", Role: role.Write})
		if err != nil {
			return // it exists
		}
		more, err := Parse(changed)
		if got, ok := Find(more, secret, time.Now()); err != nil || len(more) != len(all)+1 || !ok || got.Name != "a-new-one" {
			t.Errorf("%d tokens, then %d, %v", len(all), len(more), err)
		}
	})
}

// Earlier releases must take the line of a token with the role query for a comment.
func TestQueryTokens(t *testing.T) {
	for _, models := range []Models{"", "mail"} {
		file, secret, err := Add(nil, Token{Name: "shop", Role: role.Query, Models: models})
		if err != nil || !strings.HasPrefix(string(file), "#query:") {
			t.Fatalf("the file is %q, %v", file, err)
		}

		all, err := Parse(append([]byte("#query: a comment\n"), file...))
		got, found := Find(all, secret, time.Now())
		if !found || got.Name != "shop" || got.Role != role.Query || got.Models != models {
			t.Errorf("%q has %+v, %v", file, got, err)
		}

		if rest, err := Remove(file, "shop"); err != nil || len(rest) > 0 {
			t.Errorf("after the removal, the file is %q, %v", rest, err)
		}
	}
}
