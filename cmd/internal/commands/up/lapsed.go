package up

import (
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/internal/shell"
)

// Addresses and ports are remembered, but the options about access, durability and memory apply only
// to one start: one that was deleted from a unit file must not continue to admit a network. They are
// recorded all the same, for a warning when a start lacks one.

// unremembered returns these options by name. Those that are not given are empty.
func (s settings) unremembered() map[string]string {
	return map[string]string{
		"plain": s.plain, "audit": s.audit, "http_hosts": s.hosts, "http_origins": s.origins,
		"sync": s.sync, "server_memory": s.serverMemory,
	}
}

// lapsed returns a warning for each option of the previous start that this one lacks.
func (r *run) lapsed() (warnings []string) {
	before, now := r.machine.Options(), r.unremembered()
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if now[name] == "" && before[name] != "" {
			warnings = append(warnings, fmt.Sprintf("the previous start had --%s %s, which applies only if it is given again", name, shell.Quote(before[name])))
		}
	}
	return warnings
}
