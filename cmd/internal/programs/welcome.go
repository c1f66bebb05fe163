package programs

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// firstCalls has an example call for an empty server of each type: a method and its arguments.
var firstCalls = map[string][2]string{
	"anomaly":          {"add", `{"cpu": 24}`},
	"bandit":           {"register_arm", `"red"`},
	"burst":            {"get_all_keywords"},
	"classifier":       {"train", `[["spam", {"text": "cheap pills"}], ["ham", {"text": "see you at lunch"}]]`},
	"clustering":       {"push", `[["a", {"x": 1}]]`},
	"graph":            {"create_node", `[]`},
	"nearest_neighbor": {"set_row", `["a", {"x": 1}]`},
	"recommender":      {"update_row", `["ann", {"dune": 5}]`},
	"regression":       {"train", `[[900, {"rooms": 2}]]`},
	"stat":             {"push", `["latency", 12.5]`},
	"weight":           {"update", `{"text": "hello"}`},
}

// welcome says how to use a server that has started.
func (r *server) welcome(s subject, h home) {
	addr, scheme := net.JoinHostPort(r.addr, strconv.Itoa(r.Port)), "http://"
	if r.certs != nil {
		scheme = "https://"
	}
	call := firstCalls[s.typ]
	if s.model != "" || h.continues { // an example would spoil the model
		call = [2]string{map[bool]string{true: "get_columns", false: "get_status"}[s.model != "" && hasColumns(s.model)]}
	}
	request := shell.Quote(scheme + addr + "/v1/" + call[0])
	if call[1] != "" {
		request += " -d " + shell.Quote(call[1])
	}
	fmt.Fprintf(r.stdout, "\nThe %s server is ready. Its page is %s%s/. Try:\n\n  curl %s\n\n", s.typ, scheme, addr, request)
	switch {
	case r.stateDir == "":
	case h.continues && r.stateDir == h.state():
		fmt.Fprintf(r.stdout, "It continues with what it has learned before, which is in %s. --fresh starts again.\n", r.stateDir)
	default:
		fmt.Fprintf(r.stdout, "It keeps what it learns in %s.\n", r.stateDir)
	}
	if r.LogFile != "" {
		fmt.Fprintf(r.stdout, "Its log is %s.\n", r.LogFile)
	}
	if r.daemonPID != 0 {
		fmt.Fprint(r.stdout, stopHint(r.daemonPID, r.Port))
	}
}

// hasColumns reports whether the configuration of a model file declares columns.
func hasColumns(path string) bool {
	system, err := modelfile.Describe(path)
	return err == nil && strings.Contains(system.Config, `"columns"`)
}
