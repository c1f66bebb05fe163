package coordination

import (
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

func TestInvalidZooKeeperVariables(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"file": "sesame\n", "empty": "\n", "large": strings.Repeat("x", maxCredentialFile+1)} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for variables, want := range map[string]string{
		"USER=sesame":                               "needs a password",
		"PASSWORD=sesame":                           "needs a user",
		"USER=u:sesame PASSWORD_FILE=file":          "contains a password",
		"USER=u PASSWORD=sesame PASSWORD_FILE=file": "only one",
		"USER=u PASSWORD_FILE=sesame":               "no such file",
		"USER=u PASSWORD_FILE=empty":                "is empty",
		"USER=u PASSWORD_FILE=large":                "more than",
		"TLS=maybe":                                 "true or false",
		"CA=file":                                   "no certificate",
		"CERT=file":                                 "PEM format",
		"KEY=file":                                  "needs " + zkCertVariable,
	} {
		t.Run(variables, func(t *testing.T) {
			for entry := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(entry, "=")
				t.Setenv("JUBATUS_ZOOKEEPER_"+name, value)
			}
			_, err := Open(t.Context(), Options{Location: Location{ZooKeeper: porttest.Addr(t)}})
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
				t.Errorf("error %v, want %q and no secret", err, want)
			}
		})
	}
}
