package compat

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// The names of files in the fixture of "jubatus up".
const (
	machineDir    = "jubatus/up" // the default, below XDG_STATE_HOME
	tokenFile     = "token"      // with the role write
	validClient   = "client"
	revokedClient = "stolen"
)

var (
	tokenPattern = regexp.MustCompile(`jbt_\w+`)
	bootPattern  = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// After a reboot, "jubatus up" without options continues with its server, its model, its
// token and its certificates.
func TestMachineAfterReboot(t *testing.T) {
	need.Long(t)
	eachFormat(t, "up", func(t *testing.T, dir string) {
		p := current(t)
		p.home = dir
		server, _ := p.resumeMachine(t, dir)
		expectAnswers(t, dial(t, server), dir)

		token := string(readFile(t, dir, tokenFile))
		for _, c := range []struct {
			client, token string
			accepted      bool
		}{{validClient, "", true}, {revokedClient, "", false}, {"", token, true}, {"", token + "X", false}} {
			if status, err := getLabels(t, server, dir, c.client, c.token); (status == http.StatusOK) != c.accepted {
				t.Errorf("certificate %q, token %q: status %d, %v; want accepted = %v", c.client, c.token, status, err, c.accepted)
			}
		}
		// These lists are in etcd.
		if list := p.run(t, "token", "list"); !regexp.MustCompile(`shop +write`).MatchString(list) {
			t.Errorf("the tokens are:\n%s", list)
		}
		if list := p.run(t, "cert", "list"); !strings.Contains(list, validClient) || !regexp.MustCompile(revokedClient+` .*removed`).MatchString(list) {
			t.Errorf("the certificates are:\n%s", list)
		}
		// The stored key of the authority still signs.
		p.run(t, "cert", "issue", "--name", "new", filepath.Join(dir, "new"))
		if status, err := getLabels(t, server, dir, "new", ""); status != http.StatusOK {
			t.Errorf("a new certificate: status %d, %v", status, err)
		}
	})
}

// getLabels calls a server with TLS, and with a token or the certificate in dir/client.
func getLabels(t testing.TB, server, dir, client, token string) (status int, err error) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(readFile(t, dir, machineDir, "tls", "ca.crt"))
	r, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+server+"/v1/get_labels", nil)
	check(t, err)
	if client == "" {
		r.Header.Set("Authorization", "Bearer "+token)
	} else {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, client, "tls.crt"), filepath.Join(dir, client, "tls.key"))
		check(t, err)
		config.Certificates = []tls.Certificate{pair}
	}
	response, err := (&http.Client{Timeout: deadline, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}).Do(r)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}

// resumeMachine runs "jubatus up" on a fixture, and returns the addresses of its first server and
// its gateway. The fixture gets free ports, its present path, another boot id, and present dates
// in its certificates.
func (p program) resumeMachine(t testing.TB, dir string, options ...string) (server, gateway string) {
	t.Helper()
	p.home = dir
	agent := porttest.Reserve(t, gatewayOffset+1)
	ports := portMap{storedSlot: porttest.Reserve(t, 2)}
	for i := range gatewayOffset + 1 {
		ports[storedAgent+i] = agent + i
	}
	ports.rename(t, dir)
	for _, path := range append(glob(t, dir, machineDir, "agent", "*.json"), filepath.Join(dir, machineDir, "machine.json")) {
		text := ports.replace(bootPattern.ReplaceAllString(string(readFile(t, path)), "an earlier boot"))
		writeFile(t, []byte(strings.ReplaceAll(text, storedHome, dir)), path)
	}
	redate(t, dir)
	server = address(agent + 1)
	p.start(t, agent, "up", options).await(t, "the agent's server is ready", func() bool { return isReady(server) })
	return server, address(agent + gatewayOffset)
}

// redate signs all certificates in a fixture again with its authority's key, so that they
// are valid now. Keys, names and extensions stay.
func redate(t testing.TB, dir string) {
	t.Helper()
	key, err := cert.ParseKey(readFile(t, dir, machineDir, "tls", "ca.key"))
	check(t, err)
	authority, err := cert.Read(filepath.Join(dir, machineDir, "tls", "ca.crt"))
	check(t, err)
	signed := map[string][]byte{} // all copies of a certificate stay equal
	for _, name := range filesIn(t, dir) {
		if filepath.Ext(name) != ".crt" {
			continue
		}
		c, err := cert.Read(filepath.Join(dir, name))
		check(t, err)
		if signed[string(c.Raw)] == nil {
			c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(c.NotAfter.Sub(c.NotBefore))
			signed[string(c.Raw)], err = x509.CreateCertificate(rand.Reader, c, authority, c.PublicKey, key)
			check(t, err)
		}
		writeFile(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed[string(c.Raw)]}), dir, name)
	}
}
