package outcome

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// answer is an error from a server.
type answer string

func (a answer) Error() string     { return string(a) }
func (answer) Code() (int64, bool) { return 0, false }

// example returns an error of a kind, with a user's text for each verb that takes one.
func example(k *Kind, user string) error {
	var values []any
	for _, rest := range strings.Split(k.text, "%")[1:] {
		if rest[0] == 'd' {
			values = append(values, 7)
		} else {
			values = append(values, user)
		}
	}
	return k.With(values...)
}

// Each kind survives the wire and a proxy, whatever a user's text in it says.
func FuzzRoundTrip(f *testing.F) {
	for _, user := range []string{"", "try again later", Partial, NotExecuted, `"` + Partial, "\n\xff", "): x"} {
		f.Add(user)
	}
	for _, k := range kinds {
		f.Add(k.text)
	}
	f.Fuzz(func(t *testing.T, user string) {
		for _, k := range kinds {
			if k.pattern == nil {
				continue
			}
			own := example(k, user)
			quoted := ProxyPrefix + `"` + own.Error() + `"`
			for _, err := range []error{own, answer(own.Error()), answer(quoted)} {
				if got := Of(fmt.Errorf("%s: %w", user, err)); got != k {
					t.Errorf("%q has the kind %q, want %q", err, got, k)
				}
			}
			if got := OfText(quoted + Partial); got != Uncertain {
				t.Errorf("%q has the kind %q", quoted+Partial, got)
			}
		}
		if got := OfText(fmt.Sprintf("unknown label %q", user)); got != Failed {
			t.Errorf("the label %q gives an error the kind %q", user, got)
		}
		if got := Of(errors.New(user)); got != Local {
			t.Errorf("the local error %q has the kind %q", user, got)
		}
	})
}

func TestHas(t *testing.T) {
	err := errors.Join(answer("no"), fmt.Errorf("second server: %w", answer(Outdated.text)), errors.New(DeniedText))
	for k, want := range map[*Kind]bool{Outdated: true, NotReady: true, Replacing: false, Denied: false} {
		if got := Has(err, k); got != want {
			t.Errorf("%q: got %t", k, got)
		}
	}
	if Has(nil, Local, Failed) {
		t.Error("nil has a kind")
	}
}
