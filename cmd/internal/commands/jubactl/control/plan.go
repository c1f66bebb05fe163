package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
)

// spread distributes processes evenly among agents. The first ones get the
// remainder. A total of 0 means one for each agent. The results are how many
// processes an agent should have, not how many to add.
func spread(total, agents int) []int {
	if agents <= 0 {
		return nil
	}
	if total == 0 {
		total = agents
	}
	shares := make([]int, agents)
	for i := range shares {
		shares[i] = total / agents
		if i < total%agents {
			shares[i]++
		}
	}
	return shares
}

// step is one part of a rolling restart: a server and the agent that runs it.
type step struct {
	Server, Agent coord.Identity
}

// planRestart plans a rolling restart of servers, in the order of their names.
// owners maps servers to the agents that run them. It is an error if no agent runs
// one of the servers, or if the only active server would lose its model.
func planRestart(servers, actives []coord.Identity, owners map[coord.Identity]coord.Identity) ([]step, error) {
	var plan []step
	var unmanaged []string
	for _, id := range servers {
		agent, ok := owners[id]
		if !ok {
			unmanaged = append(unmanaged, id.String())
			continue
		}
		plan = append(plan, step{Server: id, Agent: agent})
	}
	if len(unmanaged) > 0 {
		return nil, fmt.Errorf("no agent runs %s: restart it in the way it was started", strings.Join(unmanaged, ", "))
	}
	if len(actives) == 1 && slices.Contains(servers, actives[0]) {
		return nil, fmt.Errorf("%s is the only active server: what it has learned would be lost; start another one first, or save it, stop it, start it and load it",
			actives[0])
	}
	return plan, nil
}
