package enroll

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func TestInvitationText(t *testing.T) {
	i := NewInvitation("10.0.0.1:9198", []byte("authority"))
	_, token, _ := strings.Cut(i.String(), "/")
	for text, addr := range map[string]string{
		i.String():                   "10.0.0.1:9198",
		"10.0.0.1/" + token:          "10.0.0.1:9198",
		"host.example:1234/" + token: "host.example:1234",
		"'[::1]:1234/" + token + "'": "[::1]:1234",
	} {
		got, err := ParseInvitation(text)
		want := i
		want.Addr = addr
		if err != nil || got != want || !got.To([]byte("authority")) || got.To([]byte("another")) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "/", token, "/" + token, "10.0.0.1:9198/", "10.0.0.1/" + token[1:], "10.0.0.1/" + token + "a", "10.0.0.1/" + strings.ToUpper(token), "a:b:c:/" + token + "/"} {
		if got, err := ParseInvitation(text); err == nil {
			t.Errorf("%q is accepted: %+v", text, got)
		}
	}
}

func FuzzParseInvitation(f *testing.F) {
	f.Add(NewInvitation("10.0.0.1:9198", nil).String())
	f.Add("[::1]/" + strings.Repeat("a", 52))
	f.Fuzz(func(t *testing.T, text string) {
		i, err := ParseInvitation(text)
		if err != nil {
			return
		}
		if again, err := ParseInvitation(i.String()); err != nil || again != i {
			t.Errorf("%q: %+v, then %+v, %v", text, i, again, err)
		}
	})
}

func TestInvitationIsUsedOnce(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	i := NewInvitation("10.0.0.1:9198", nil)
	if err := use(t.Context(), c, i.secret[:], []byte("early")); !errors.Is(err, errInvitation) {
		t.Errorf("before it is stored: %v", err)
	}
	if err := i.Store(t.Context(), c, time.Hour); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		request string
		want    error
	}{{"one", nil}, {"two", errInvitation}, {"one", nil}} { // a machine may repeat its request if the answer is lost
		if err := use(t.Context(), c, i.secret[:], []byte(test.request)); !errors.Is(err, test.want) {
			t.Errorf("request %s: %v, want %v", test.request, err, test.want)
		}
	}
	used, hash := usedPath(invitationPath(i.secret[:])), sha256.Sum256([]byte("one"))
	if node, err := c.Get(t.Context(), used); string(node.Data) != hex.EncodeToString(hash[:]) {
		t.Errorf("the used invitation has %q, %v", node.Data, err)
	}
	_, err := c.Set(t.Context(), used, hash[:])
	if err = errors.Join(err, use(t.Context(), c, i.secret[:], []byte("one"))); err != nil {
		t.Errorf("a repeated request that release 1.4.0 has recorded: %v", err)
	}
}

func TestInvitationExpires(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	old := NewInvitation("10.0.0.1:9198", nil)
	if err := old.Store(t.Context(), c, -time.Second); err != nil {
		t.Fatal(err)
	}
	if err := use(t.Context(), c, old.secret[:], nil); !errors.Is(err, errInvitation) {
		t.Errorf("an expired invitation: %v", err)
	}
	if err := NewInvitation("10.0.0.1:9198", nil).Store(t.Context(), c, time.Hour); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Get(t.Context(), invitationPath(old.secret[:])); !errors.Is(err, coord.ErrNoNode) {
		t.Errorf("the expired invitation is still there: %v", err)
	}
}

func TestAttempts(t *testing.T) {
	var a attempts
	now := time.Unix(1e9, 0)
	for range maxAttempts {
		if !a.allowed("a", now) {
			t.Fatal("refused too early")
		}
		a.failed("a", now)
	}
	if a.allowed("a", now) || !a.allowed("b", now) || !a.allowed("a", now.Add(attemptPeriod)) {
		t.Error("not exactly the address with too many attempts is refused for the period")
	}
}
