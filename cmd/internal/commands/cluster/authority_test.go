package cluster

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/ensemble"
)

func TestAuthorityIsNamedInTime(t *testing.T) {
	now := time.Unix(1e9, 0)
	endingIn := func(months int) *x509.Certificate {
		return &x509.Certificate{NotBefore: now.AddDate(-20, months, 0), NotAfter: now.AddDate(0, months, 0)}
	}
	for _, c := range []struct {
		months []int // until the end of each issuer
		broken bool
		want   string // the start of the report
	}{
		{[]int{13}, false, "nothing is wrong\n"},
		{[]int{-1, 13}, false, "nothing is wrong\n"},
		{[]int{11}, false, "nothing is wrong\nwarning: the cluster's authority expires on"},
		{[]int{-1}, false, "nothing is wrong\nwarning: the cluster's authority expired on"},
		{[]int{-1}, true, "the cluster's authority expired on"},
		{[]int{300}, true, "the cluster's authority is not valid before"},
	} {
		var issuers []*x509.Certificate
		for _, months := range c.months {
			issuers = append(issuers, endingIn(months))
		}
		var problems []ensemble.Problem
		if c.broken {
			problems = []ensemble.Problem{{What: "no majority answers", Do: "recover"}}
		}

		got := checkReport(withAuthority(issuers, now, problems, nil))
		advised := strings.Contains(got, "jubatus cert extend")
		if !strings.HasPrefix(got, c.want) || advised != strings.Contains(c.want, "authority") || strings.Contains(got, "recover") {
			t.Errorf("with ends in %v months, the report is %q, want %q", c.months, got, c.want)
		}
	}
}
