package declared

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// declaring returns a configuration with a declaration of the column "at", unless that is empty.
func declaring(t *testing.T, at string) *config.Value {
	t.Helper()
	if at != "" {
		at = `, "at": ` + at
	}
	cfg, err := config.Parse([]byte(`{"columns": {"x": "number"` + at + `}}`))
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

const (
	guessedText   = `{"kind": "text", "guessed": true}`
	guessedNumber = `{"kind": "number", "notation": "1.234,5", "unit": "kg", "missing": ["-"], "guessed": true}`
	guessedISO    = `{"kind": "time", "guessed": true}`
	guessedUTC    = `{"kind": "time", "zone": "UTC", "guessed": true}`
	guessedTokyo  = `{"kind": "time", "zone": "Asia/Tokyo", "guessed": true}`
	guessedDMY    = `{"kind": "time", "notation": "dmy", "guessed": true}`
	guessedMDY    = `{"kind": "time", "notation": "mdy", "guessed": true}`
	plainDMY      = `{"kind": "time", "notation": "dmy"}`
	plainMDY      = `{"kind": "time", "notation": "mdy"}`
	plainUTC      = `{"kind": "time", "zone": "UTC"}`
	insistentDMY  = `{"kind": "time", "notation": "dmy", "guessed": false}`
)

func TestCompatible(t *testing.T) {
	for _, test := range []struct {
		a, b string
		now  bool
	}{
		{guessedText, guessedDMY, true},
		{`"ignored"`, plainDMY, true},
		{"", plainDMY, true},
		{guessedISO, guessedUTC, true},
		{guessedText, guessedNumber, true},
		{"", guessedNumber, true},
		{guessedISO, plainUTC, true},
		{guessedISO, `{"kind": "time", "missing": ["-"]}`, false},
		{guessedText, `"text"`, false},
		{`"category"`, `"text"`, false},
		{"", `"weight"`, false},
		{"", `{"kind": "ignored", "target": true}`, false},
		{"", `{"kind": "unheard of", "guessed": true}`, false},
	} {
		a, b := declaring(t, test.a), declaring(t, test.b)
		if Compatible(a, b) != test.now || Compatible(b, a) != test.now {
			t.Errorf("%s and %s: want %t", test.a, test.b, test.now)
		}
	}
}

func TestResolve(t *testing.T) {
	for _, test := range []struct {
		guesses            bool
		own, learned, want string
	}{
		{true, guessedText, guessedDMY, guessedDMY},
		{true, guessedDMY, guessedText, guessedText},
		{true, guessedMDY, guessedDMY, guessedMDY},
		{true, guessedISO, guessedDMY, guessedDMY},
		{true, guessedUTC, guessedISO, guessedUTC},
		{true, guessedISO, guessedUTC, guessedUTC},
		{true, guessedTokyo, guessedUTC, guessedTokyo},
		{true, guessedDMY, guessedISO, guessedDMY},
		{true, guessedText, guessedNumber, guessedNumber},
		{true, guessedDMY, "", ""},
		{true, "", guessedDMY, guessedDMY},
		{true, guessedText, plainDMY, plainDMY},
		{true, plainMDY, guessedDMY, plainMDY},
		{true, `"text"`, guessedDMY, `"text"`},

		{false, `"ignored"`, plainDMY, plainDMY},
		{false, plainDMY, `"text"`, `"text"`},
		{false, "", plainDMY, plainDMY},
		{false, `"time"`, plainDMY, plainDMY},
		{false, `{"kind": "time"}`, plainUTC, plainUTC},
		{false, plainMDY, plainDMY, plainMDY},
		{false, plainDMY, "", plainDMY},
		{false, insistentDMY, `"text"`, insistentDMY},
	} {
		own := declaring(t, test.own)
		got := Resolve(own, declaring(t, test.learned), test.guesses)
		if !config.Equal(got, declaring(t, test.want)) {
			t.Errorf("%+v: the result differs", test)
		}
		if !config.Equal(own, declaring(t, test.own)) {
			t.Errorf("%+v: the server's configuration has changed", test)
		}
		// A server must open its own checkpoints, and find the same declarations in them.
		if !Compatible(got, own) || !config.Equal(Resolve(own, got, test.guesses), got) {
			t.Errorf("%+v: the result does not survive a restart", test)
		}
	}
}

// A zone that learn could have inferred is a regenerated guess, unless it is the one that learn advises.
func TestZoneInAGuess(t *testing.T) {
	for _, test := range []struct {
		own, learned string
		applies      bool
	}{
		{"Africa/Lagos", "Europe/Berlin", true},
		{"Europe/Paris", "UTC", true},
		{"+01:00", "Europe/Berlin", true},
		{"Europe/Athens", "+03:00", true},

		{"Asia/Tokyo", "America/New_York", false},
		{"Europe/Berlin", "+01:00", false},
		{"Europe/Berlin", "UTC", false},
		{"Europe/Berlin", "Africa/Lagos", false},
		{"Europe/Berlin", "Europe/Athens", false},
		{"Europe/Berlin", "+03:00", false},
		{"+01:00", "Europe/Paris", false},
		{"+03:00", "Europe/Athens", false},
		{"+09:00", "Europe/Berlin", false},
		{"UTC", "Europe/London", false},
	} {
		in := func(zone string) *config.Value {
			return declaring(t, `{"kind": "time", "zone": "`+zone+`", "guessed": true}`)
		}
		want := in(test.learned)
		if test.applies {
			want = in(test.own)
		}
		if !config.Equal(Resolve(in(test.own), in(test.learned), true), want) {
			t.Errorf("%+v: the result differs", test)
		}
	}
}

func TestMarksInAGuess(t *testing.T) {
	for _, test := range []struct{ own, learned, want string }{
		{`["-999"]`, ``, `["-999"]`},
		{`["-999", "?"]`, `["-999"]`, `["-999", "?"]`},
		{`[]`, `["-999"]`, `[]`},
		{``, `["-999"]`, `["-999"]`},

		{`["0"]`, ``, ``},
		{`["0"]`, `["-999"]`, `["-999"]`},
		{`["-999", "0"]`, ``, `["-999"]`},
		{`["-999"]`, `["0"]`, `["-999", "0"]`},
	} {
		marking := func(list string) *config.Value {
			if list != "" {
				list = `"missing": ` + list + `, `
			}
			return declaring(t, `{"kind": "number", `+list+`"guessed": true}`)
		}
		got := Resolve(marking(test.own), marking(test.learned), true)
		if !config.Equal(got, marking(test.want)) || !config.Equal(Resolve(marking(test.own), got, true), got) {
			t.Errorf("%+v: the result differs, or does not survive a restart", test)
		}
	}
}
