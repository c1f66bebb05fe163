package token

import (
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/role"
)

func TestModels(t *testing.T) {
	models, err := NewModels("mail", "stat/shop", "a b,c%")
	if err != nil {
		t.Fatal(err)
	}
	expires := time.Now().Add(time.Hour).Truncate(time.Second)
	file, secret, err := Add(nil, Token{Name: "some", Role: role.Admin, Expires: expires, Models: models})
	if err != nil {
		t.Fatal(err)
	}
	if fields := strings.Fields(string(file)); fields[0][0] != '#' || len(fields[2]) != 64 || strings.Count(string(file), "\n") != 1 {
		t.Errorf("earlier releases need a comment whose third word is the hash: %s", file)
	}
	all, err := Parse(file)
	found, ok := Find(all, secret, time.Now())
	if err != nil || !ok || found.Name != "some" || !found.Expires.Equal(expires) {
		t.Fatalf("found %+v in %s: %v", found, file, err)
	}
	for model, want := range map[[2]string]bool{
		{"classifier", "mail"}: true, {"", "mail"}: true, {"stat", "shop"}: true, {"stat", "a b,c%"}: true,
		{"classifier", "shop"}: false, {"", "shop"}: false, {"stat", "mai"}: false, {"stat", "a b"}: false,
		{"", "stat/shop"}: false, {"mail", ""}: false, {}: false,
	} {
		if got := found.Models.Has(model[0], model[1]); got != want {
			t.Errorf("Has%q = %v", model, got)
		}
	}
	if rest, err := Remove(file, "some"); err != nil || len(rest) > 0 {
		t.Errorf("after Remove: %q, %v", rest, err)
	}
	if _, err := Parse([]byte(strings.Join(strings.Fields(string(file))[:3], " "))); err == nil {
		t.Error("a limited token without models is accepted")
	}
	for _, name := range []string{"", "stat/", "/a", "a/b/c", strings.Repeat("a", maxModels+1)} {
		if _, err := NewModels(name); err == nil {
			t.Errorf("%.20q is accepted as a model", name)
		}
	}
}
