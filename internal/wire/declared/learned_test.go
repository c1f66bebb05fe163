package declared

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/config"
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
		a, b        string
		now, before bool
	}{
		{guessedText, guessedDMY, true, true},
		{`"ignored"`, plainDMY, true, true},
		{"", plainDMY, true, true},
		{guessedISO, guessedUTC, true, true},
		{guessedText, guessedNumber, true, false},
		{"", guessedNumber, true, false},
		{guessedISO, plainUTC, true, false},
		{guessedISO, `{"kind": "time", "missing": ["-"]}`, false, false},
		{guessedText, `"text"`, false, false},
		{`"category"`, `"text"`, false, false},
		{"", `"weight"`, false, false},
		{"", `{"kind": "ignored", "target": true}`, false, false},
		{"", `{"kind": "unheard of", "guessed": true}`, false, false},
	} {
		a, b := declaring(t, test.a), declaring(t, test.b)
		if Compatible(a, b) != test.now || Compatible(b, a) != test.now || CompatibleBefore180(a, b) != test.before {
			t.Errorf("%s and %s: want %t, and %t in earlier releases", test.a, test.b, test.now, test.before)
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
		{true, guessedTokyo, guessedUTC, guessedUTC},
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
