package status

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/running"
)

func TestServersOfKilledAgents(t *testing.T) {
	server := func(port, agent int, dir string) running.Process {
		return running.Process{Server: true, Port: port, Agent: agent, Gateway: agent - 1, Address: "127.0.0.1", Dir: dir}
	}
	all := running.Unsupervised([]running.Process{
		{Port: 9197, Agent: 9198, Address: "127.0.0.1", Dir: "/a"},
		server(9199, 9198, "/a"), server(9200, 9198, ""),
		server(9299, 9298, "/b"), server(9300, 9298, "/b"),
		server(9399, 9398, "/c"),
	})
	for arg, want := range map[string][]int{
		"": nil, "9199": nil, "9198": {9197}, "9297": {9299, 9300}, "127.0.0.1:9298": {9299, 9300}, "9300": {9300}, "9398": {9399},
	} {
		chosen, err := choose(all, strings.Fields(arg))
		var ports []int
		for _, p := range chosen {
			ports = append(ports, p.Port)
		}
		if !slices.Equal(ports, want) || (err != nil) != (want == nil) {
			t.Errorf("stop %s: %v, %v; want %v", arg, ports, err, want)
		}
	}
}

func TestJSON(t *testing.T) {
	var out strings.Builder
	err := writeJSON(&out, []running.Process{
		{Port: 9199, PID: 1, Address: "127.0.0.1", Command: "serve classifier", Dir: "/a"},
		{Port: 9197, Agent: 9198, PID: 2},
		{Port: 9299, Agent: 9298, PID: 3, Server: true},
	})

	var got []listed
	if err := errors.Join(err, json.Unmarshal([]byte(out.String()), &got)); err != nil {
		t.Fatal(err)
	}
	want := []listed{
		{Kind: "serve", Port: 9199, PID: 1, Address: "127.0.0.1", Command: "serve classifier", Directory: "/a"},
		{Kind: "up", Port: 9197, AgentPort: 9198, PID: 2},
		{Kind: "server", Port: 9299, AgentPort: 9298, PID: 3},
	}
	if !slices.Equal(got, want) {
		t.Errorf("it prints %s", &out)
	}
}
