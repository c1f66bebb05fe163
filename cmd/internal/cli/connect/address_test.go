package connect

import (
	"flag"
	"net"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestAddress(t *testing.T) {
	for _, test := range []struct {
		text, want string // want is empty for an error
		explicit   bool
	}{
		{"host:9200", "host:9200", true},
		{":9200", ":9200", true},
		{"[::1]:9200", "[::1]:9200", true},
		{"http://host:9200/", "host:9200", true},
		{"HTTPS://[::1]:9200", "[::1]:9200", true},
		{"http://host/", "host:9199", true},
		{"host", "host:9199", false},
		{"::1", "[::1]:9199", false},
		{"[::1]", "[::1]:9199", false},
		{"9200", "localhost:9200", false},
		{"", "", false},
		{"host:", "", false},
		{"host:99999", "", false},
		{"a:b:c", "", false},
		{"classifier/a:1", "", false},
		{"kafka://host:9092/clicks", "", false},
		{"http://host:9197/v1/news", "", true},
		{"http://me@host:9197", "", true},
	} {
		got, err := Address(test.text)
		if got != test.want || (err != nil) != (got == "") || IsAddress(test.text) != test.explicit {
			t.Errorf("%q: %q, %v, IsAddress %t", test.text, got, err, IsAddress(test.text))
		}
	}
}

func FuzzAddress(f *testing.F) {
	f.Add("http://[::1]:9199/")
	f.Fuzz(func(t *testing.T, text string) {
		addr, err := Address(text)
		if err != nil {
			return
		}
		again, _ := Address(addr)
		if _, _, err := net.SplitHostPort(addr); err != nil || again != addr {
			t.Errorf("%q, and then %q, %v", addr, again, err)
		}
	})
}

// A URL with https never falls back to plain text silently.
func TestHTTPSWithoutCertificates(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("JUBATUS_TLS", "")
	for _, test := range []struct {
		url, token     string
		warns, refuses bool
	}{
		{"http://127.0.0.1", "", false, false},
		{"https://127.0.0.1", "secret", true, false},
		{"https://host.invalid", "secret", false, true},
	} {
		t.Setenv(TokenVariable, test.token)
		var warnings strings.Builder
		_, err := FindServer(cli.NewContext(&cli.App{ErrWriter: &warnings}, flag.NewFlagSet("", flag.PanicOnError), nil), test.url)
		if (err != nil) != test.refuses || (warnings.Len() > 0) != test.warns {
			t.Errorf("%s: %v, %q", test.url, err, &warnings)
		}
	}
}

func TestAddresses(t *testing.T) {
	for list, want := range map[string]string{
		" https://a:1/ ,, ::1, a:1,9197,": "a:1 [::1]:9199 localhost:9197",
		"a:1,b:1/path":                    "",
		"a:1 b:1":                         "",
		",":                               "",
	} {
		got, err := Addresses(list)
		if strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v, want %q", list, got, err, want)
		}
	}
}
