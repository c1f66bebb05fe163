package cluster

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// withAuthority adds the faults of the certificate authority. issuers are the certificates that signed this
// machine's. An invalid authority becomes the first problem, and replaces advice that cannot help. If the cluster
// works, it is only a warning, so it never changes the exit code.
func withAuthority(issuers []*x509.Certificate, now time.Time, problems []ensemble.Problem, risks []activity.Risk) ([]ensemble.Problem, []activity.Risk) {
	const ownAdvice = ". If the authority is your own, replace the files that --tls names"
	lasts := func(c *x509.Certificate) bool { return cert.CheckTime(c, now) == nil && !endsSoon(c, now) }
	if len(issuers) == 0 || slices.ContainsFunc(issuers, lasts) {
		return problems, risks
	}

	latest := slices.MaxFunc(issuers, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	invalid := cert.CheckTime(latest, now)
	if invalid == nil {
		what := "the cluster's authority expires on " + latest.NotAfter.Local().Format("2006-01-02 15:04") + ", and then all calls fail"
		return problems, append(risks, activity.Risk{Cost: activity.CostAccess, What: what, Remedy: cert.ExtendAdvice + ownAdvice})
	}

	what := "the cluster's authority " + invalid.Error()
	remedy := "correct the clocks. If they are right, " + cert.ExtendAdvice + ownAdvice
	if len(problems) == 0 {
		return nil, append(risks, activity.Risk{Cost: activity.CostAccess, What: what, Remedy: remedy})
	}
	for i := range problems {
		problems[i].Do = "repair what is named above"
	}
	return slices.Insert(problems, 0, ensemble.Problem{What: what, Do: remedy}), risks
}

// endsSoon reports whether an authority expires within a twentieth of its lifetime, clamped to between a month and
// a year. The notice is long because a replacement affects every machine and client.
func endsSoon(c *x509.Certificate, now time.Time) bool {
	const (
		month = 30 * 24 * time.Hour
		year  = 365 * 24 * time.Hour
	)
	notice := min(max(c.NotAfter.Sub(c.NotBefore)/20, month), year)
	return c.NotAfter.Sub(now) < notice
}
