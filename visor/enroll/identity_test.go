package enroll

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestExpiredMachineKeepsItsName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(t)
		name := o.Certs.Certificate().Subject.CommonName
		authority, err := cert.Read(filepath.Join(o.Certs.Dir(), cert.AuthorityFile))
		if err != nil {
			t.Fatal(err)
		}
		if err := o.recordOwn(t.Context(), o.c); err != nil {
			t.Fatal(err)
		}
		grant := func(requested string) string {
			all, err := issued.List(t.Context(), o.c)
			if err != nil {
				t.Fatal(err)
			}
			return grantedName(requested, all, time.Now(), o.Lifetime)
		}

		if grant(name) == name {
			t.Error("a second machine gets a name that is in use")
		}

		time.Sleep(2 * o.Lifetime)
		if got := grant(requestedName(o.Certs.Dir(), authority.Raw)); got != name {
			t.Errorf("the expired machine %s becomes %s", name, got)
		}

		if err := Revoke(t.Context(), o.c, name); err != nil {
			t.Fatal(err)
		}
		if got := grant(name); got == name || len(got) != len(name) {
			t.Errorf("the removed machine %s becomes %s", name, got)
		}
	})
}

func TestMachineFromTheFutureKeepsItsName(t *testing.T) {
	now := time.Unix(1e9, 0)
	for ahead, keeps := range map[time.Duration]bool{2 * time.Second: false, time.Hour: true} {
		all := []issued.Certificate{{Name: "a-1", Role: cert.Node, Address: "10.0.0.1", Expires: now.Add(ahead + cert.Lifetime)}}
		if got := grantedName("a-1", all, now, cert.Lifetime); (got == "a-1") != keeps {
			t.Errorf("with a certificate from a clock that was %v ahead, the machine becomes %s", ahead, got)
		}
	}
}

func TestReissuedCertificateIsListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(t)
		if err := o.recordOwn(t.Context(), o.c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * o.Lifetime)

		o.Self.Host = "10.0.0.9"
		go o.renewInTime(t.Context(), o.c)
		time.Sleep(time.Minute)
		if all, err := issued.List(t.Context(), o.c); len(all) != 1 || all[0].Address != o.Self.Host {
			t.Errorf("the valid certificates are %v, %v", all, err)
		}
	})
}
