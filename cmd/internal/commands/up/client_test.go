package up

import (
	"strings"
	"testing"
)

// Further gateways change only the first comment and the address for Python.
func TestClientScriptWithSeveralGateways(t *testing.T) {
	addrs, err := clientAddresses("https://a:1/, [::1]:2,,balancer")
	if err != nil {
		t.Fatal(err)
	}
	const list = `"a:1,[::1]:2,balancer"`
	want := script{addrs: addrs[:1]}.String()
	want = strings.Replace(want, "\n", " Give clients all gateways: "+list+"\n", 1)
	want = strings.Replace(want, `connect("a:1"`, "connect("+list, 1)

	if got := (script{addrs: addrs}).String(); got != want || !strings.Contains(got, "https://a:1/client/python") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
