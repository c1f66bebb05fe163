package up

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/shelltest"
)

// Further gateways change only the first comment and the address for Python.
func TestClientScriptWithSeveralGateways(t *testing.T) {
	addrs, err := clientAddresses("https://a:1/, [::1]:2,,balancer")
	if err != nil {
		t.Fatal(err)
	}
	const list = `"a:1,[::1]:2,balancer"`
	want := script{addrs: addrs[:1]}.String()
	want = strings.Replace(want, "models.\n", "models. Give clients all gateways: "+list+"\n", 1)
	want = strings.Replace(want, `connect("a:1"`, "connect("+list, 1)

	if got := (script{addrs: addrs}).String(); got != want || !strings.Contains(got, "https://a:1/client/python") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// No name or address makes a command of the output fail in an interactive shell.
func TestPrintedCommandsCanBePasted(t *testing.T) {
	const name = "it's [#1]!?"
	var shownCommands strings.Builder
	err := show(&shownCommands, shown{dir: "/" + name, endpoints: "https://[::1]:2379", agent: "https://[::1]:9198"})
	if err != nil {
		t.Fatal(err)
	}
	_, certificate, _ := strings.Cut(shownCommands.String(), "\n\n")
	client := script{addrs: []string{"[::1]:1", "[::2]:1"}, authority: "PEM\n", token: "t", tokenName: name, name: name, only: []string{name}}

	for _, commands := range []string{certificate, client.String()} {
		if hazards := shelltest.Hazards(commands); hazards != nil || !strings.Contains(commands, "curl") {
			t.Errorf("%q:\n%s", hazards, commands)
		}
	}
}
