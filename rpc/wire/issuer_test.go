package wire

import (
	"strings"
	"testing"
)

func FuzzID(f *testing.F) {
	f.Add("10.0.0.1_9199", "", "7f")
	f.Add("jubatus-0.jubatus_9199", "Q2ZD7A", "7f")
	f.Add("fd00::1_9199", "A", "")
	f.Add("", "-.", ".-")
	f.Fuzz(func(t *testing.T, address, member, key string) {
		want := Issuer{address, member}
		id := want.ID(key)
		got, ok := IssuerOf(id)
		if address == "" || strings.ContainsAny(member+key, "-.") {
			return
		}
		if !ok || got != want || PredictionKey(id) != key {
			t.Errorf("%q has the issuer %v, %t, and the key %q", id, got, ok, PredictionKey(id))
		}
		if released := id[:strings.LastIndexByte(id, '-')]; released != address {
			t.Errorf("a released proxy sends %q to %q", id, released)
		}
	})
}
