// Package security tests certificates, tokens, roles, the audit log and untrusted files.
package security

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
