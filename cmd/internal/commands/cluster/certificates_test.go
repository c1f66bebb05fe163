package cluster

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"
)

func TestExpiry(t *testing.T) {
	now := time.Unix(1e9, 0)
	for left, want := range map[time.Duration]string{
		-time.Second:        "has expired",
		time.Hour:           "expires on",
		10 * 24 * time.Hour: "",
	} {
		got := expiry("a:1", &x509.Certificate{NotAfter: now.Add(left)}, now)
		if !strings.Contains(got.What, want) || (got.What == "") != (want == "") {
			t.Errorf("%v before the end: %q, want %q", left, got.What, want)
		}
	}
}
