package enroll

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

func (o *office) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

// keep does once what Run does after each change.
func (o *office) keep(c coord.Coordinator) {
	o.Helper()
	o.must(o.keepTokens(o.Context(), c))
	o.must(o.keepRevoked(o.Context(), c))
	o.must(o.keepIssued(o.Context(), c))
}

// backup returns a tree with the present lists, as a restore would make it.
func (o *office) backup() coord.Coordinator {
	to := newOffice(o.T).c
	for _, dir := range []string{tokensPath, removedPath, revokedPath, certificatesPath} {
		all, err := o.c.List(o.Context(), dir, nil)
		o.must(err)
		for _, e := range all {
			o.must(addEntry(o.Context(), to, dir, e.Name, e.Data))
		}
	}
	return to
}

// accepted returns the indexes of the secrets that the machine accepts. The tree must list the same tokens.
func (o *office) accepted(c coord.Coordinator, secrets []string) (found []int) {
	o.Helper()
	file, err := o.read(cert.TokensFile)
	o.must(err)
	own, err := token.Parse(file)
	o.must(err)
	text, err := Tokens(o.Context(), c)
	o.must(err)
	if listed, err := token.Parse(text); err != nil || !slices.Equal(listed, own) {
		o.Errorf("the tree lists %s, but the machine has %s", text, file)
	}
	for i, secret := range secrets {
		if _, ok := token.Find(own, secret, time.Now()); ok {
			found = append(found, i)
		}
	}
	return found
}

func TestTokensSurviveRestore(t *testing.T) {
	for _, staleFirst := range []bool{false, true} {
		o, stale, ctx := newOffice(t), newOffice(t), t.Context()
		var secrets []string
		add := func(c coord.Coordinator, names ...string) {
			for _, name := range names {
				secret, err := AddToken(ctx, c, token.Token{Name: name, Role: role.Admin})
				o.must(err)
				secrets = append(secrets, secret)
			}
			o.keep(c)
		}
		add(o.c, "kept", "removed", "rotated", "deleted")
		restored := o.backup()
		add(o.c, "later", "brief")
		stale.keep(o.c) // a machine that is off from now on
		for _, name := range []string{"removed", "rotated", "brief"} {
			o.must(RemoveToken(ctx, o.c, name))
		}
		o.must(o.c.Delete(ctx, tokensPath+"/deleted")) // as release e1f43a6 does
		add(o.c, "rotated")
		want := []int{0, 4, 6}

		if staleFirst {
			stale.keep(restored)
		}
		for _, machine := range []*office{o, stale, o, newOffice(t)} {
			machine.keep(restored)
			if got := machine.accepted(restored, secrets); !slices.Equal(got, want) {
				t.Errorf("stale machine first: %v: the tokens %v are valid, want %v", staleFirst, got, want)
			}
		}
		if RemoveToken(ctx, restored, "removed") == nil {
			t.Error("a token was removed twice")
		}
		add(restored, "removed")
		if !slices.Equal(o.accepted(restored, secrets), append(want, 7)) {
			t.Error("the name of a removed token cannot be used again")
		}
	}
}

func TestCertificatesSurviveRestore(t *testing.T) {
	o, ctx := newOffice(t), t.Context()
	o.must(record(ctx, o.c, subject("stolen", "admin", ""), time.Hour))
	restored := o.backup()
	o.must(record(ctx, o.c, subject("later", "read", ""), time.Hour))
	o.must(Revoke(ctx, o.c, "stolen"))
	o.keep(o.c)
	o.keep(o.c) // for its own certificate
	o.keep(restored)
	want, err := issued.List(ctx, o.c)
	o.must(err)
	if got, err := issued.List(ctx, restored); err != nil || len(got) != 3 || !slices.Equal(got, want) {
		t.Errorf("certificates %v, error %v, want %v", got, err, want)
	}
}

func TestNewClusterGetsNoOldTokens(t *testing.T) {
	o := newOffice(t)
	_, err := AddToken(t.Context(), o.c, token.Token{Name: "old", Role: role.Admin})
	o.must(err)
	o.keep(o.c)
	o.must(Found(o.Certs.Dir(), "10.0.0.1", time.Hour))
	if _, err := os.Stat(filepath.Join(o.Certs.Dir(), cert.TokensFile)); err == nil {
		t.Error("the folder still has the tokens")
	}
}

func FuzzLists(f *testing.F) {
	line, _, _ := token.Add(nil, token.Token{Name: "a", Role: role.Read})
	f.Add(string(line) + "# generation G\n# removed 00\nshop {\"role\":\"read\"}\n")
	f.Fuzz(func(t *testing.T, file string) {
		parseIssued([]byte(file))
		once := parseTokens(parseTokens([]byte(file)).text())
		if _, err := token.Parse(once.text()); err != nil || !reflect.DeepEqual(once, parseTokens(once.text())) {
			t.Errorf("%q: %v", once.text(), err)
		}
	})
}
