package diagnosis

import (
	"context"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// expiryNotice is how long before and after its expiry a credential causes a warning.
// The alert JubatusClientExpiry uses the same period.
const expiryNotice = 14 * 24 * time.Hour

// The kinds of credentials.
const (
	kindCertificate = "certificate"
	kindToken       = "token"
)

// Credential is a client's certificate or token that has an expiry.
type Credential struct {
	Kind, Name, Role string
	Expires          time.Time
}

// Credentials returns the expiring credentials that a cluster has issued and not removed.
func Credentials(ctx context.Context, c coord.Coordinator) ([]Credential, error) {
	certificates, err := issued.List(ctx, c)
	if err != nil {
		return nil, err
	}
	file, err := enroll.Tokens(ctx, c)
	if err != nil {
		return nil, err
	}
	tokens, err := token.Parse(file)
	if err != nil {
		return nil, err
	}
	return expiring(certificates, tokens), nil
}

// expiring returns the credentials of clients that have an expiry. Machines renew their own.
func expiring(certificates []issued.Certificate, tokens []token.Token) (all []Credential) {
	for _, c := range certificates {
		if c.Role != cert.Node && !c.Revoked {
			all = append(all, Credential{Kind: kindCertificate, Name: c.Name, Role: c.Role, Expires: c.Expires})
		}
	}
	for _, t := range tokens {
		if !t.Expires.IsZero() {
			all = append(all, Credential{Kind: kindToken, Name: t.Name, Role: t.Role.String(), Expires: t.Expires})
		}
	}
	return all
}

// ExpiryRisks returns a warning for each credential that expires soon, or has expired recently.
func ExpiryRisks(all []Credential, now time.Time) (risks []activity.Risk) {
	for _, c := range all {
		if c.Expires.Sub(now).Abs() >= expiryNotice {
			continue
		}

		verb := "expired"
		if now.Before(c.Expires) {
			verb = "expires"
		}
		risks = append(risks, activity.Risk{
			Cost:   activity.CostAccess,
			What:   fmt.Sprintf("the %s of the client %s %s on %s", c.Kind, c.Name, verb, c.Expires.In(now.Location()).Format("2006-01-02 15:04")),
			Remedy: c.remedy(),
		})
	}
	return risks
}

func (c Credential) remedy() string {
	name := shell.Quote(c.Name)
	if c.Kind == kindToken {
		return "give the client a new one from jubatus token add, and then run jubatus token remove " + name
	}
	return fmt.Sprintf("renew it with jubatus cert issue --role %s --name %s DIR, or end it with jubatus cert remove %[2]s", c.Role, name)
}
