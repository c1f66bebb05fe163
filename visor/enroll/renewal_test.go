package enroll

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestClientRenewsUnderItsName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(t)
		issue := func(name, role string, lifetime time.Duration, want error) {
			t.Helper()
			if err := record(t.Context(), o.c, subject(name, role, ""), lifetime); !errors.Is(err, want) {
				t.Fatalf("%s with the role %s: got %v, want %v", name, role, err, want)
			}
		}
		expectExpiry := func(want time.Duration) {
			t.Helper()
			if err := o.keepIssued(t.Context(), o.c); err != nil {
				t.Fatal(err)
			}
			all, err := issued.List(t.Context(), o.c)
			if err != nil || time.Until(all[0].Expires) != want {
				t.Fatalf("got %v, %v; want the first to expire in %v", all, err, want)
			}
		}

		const client = "+billing" // which sorts before the machine
		issue(client, "write", time.Hour, nil)
		backedUp, err := o.c.Get(t.Context(), certificatesPath+"/"+client)
		if err != nil {
			t.Fatal(err)
		}
		issue(client, "write", 3*time.Hour, nil)
		issue(client, "write", 2*time.Hour, nil)
		expectExpiry(3 * time.Hour)

		if _, err := o.c.Set(t.Context(), certificatesPath+"/"+client, backedUp.Data); err != nil {
			t.Fatal(err)
		}
		expectExpiry(3 * time.Hour)

		issue(client, "admin", time.Hour, errUsed)
		issue("machine", cert.Node, time.Hour, nil)
		issue("machine", "write", time.Hour, errUsed)

		if err := Revoke(t.Context(), o.c, client); err != nil {
			t.Fatal(err)
		}
		issue(client, "write", time.Hour, errUsed)
	})
}
