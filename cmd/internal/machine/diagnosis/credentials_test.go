package diagnosis

import (
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

func TestExpiryRisks(t *testing.T) {
	now := time.Date(2030, 3, 10, 12, 0, 0, 0, time.UTC)
	in := func(days int) time.Time { return now.AddDate(0, 0, days) }
	certificates := []issued.Certificate{
		{Name: "soon", Expires: in(13)},
		{Name: "later", Expires: in(15)},
		{Name: "missed", Expires: in(-1)},
		{Name: "forgotten", Expires: in(-15)},
		{Name: "revoked", Expires: in(1), Revoked: true},
		{Name: "machine", Expires: in(1), Role: cert.Node},
	}
	tokens := []token.Token{{Name: "shop", Expires: in(1)}, {Name: "forever"}}

	var got []string
	for _, risk := range ExpiryRisks(expiring(certificates, tokens), now) {
		got = append(got, risk.What)
	}

	want := []string{
		"the certificate of the client soon expires on 2030-03-23 12:00",
		"the certificate of the client missed expired on 2030-03-09 12:00",
		"the token of the client shop expires on 2030-03-11 12:00",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
