package firewall

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// describe returns a sorted line for each pair of machines and reason, such as "A cannot reach B:9199-9214 (timeout)".
func describe(failures []failure) (lines []string) {
	type group struct{ from, to, reason string }
	ports := map[group][]int{}
	for _, f := range failures {
		g := group{f.From, f.To, f.Reason}
		ports[g] = append(ports[g], f.Port)
	}

	for g, closed := range ports {
		lines = append(lines, fmt.Sprintf("%s cannot reach %s (%s)", g.from, net.JoinHostPort(g.to, ranges(closed)), g.reason))
	}
	slices.Sort(lines)
	return lines
}

// ranges abbreviates a list of ports, as in "2380,9199-9214".
func ranges(ports []int) string {
	ports = slices.Compact(slices.Sorted(slices.Values(ports)))

	var parts []string
	for len(ports) > 0 {
		n := 1
		for n < len(ports) && ports[n] == ports[0]+n {
			n++
		}

		part := strconv.Itoa(ports[0])
		if n > 1 {
			part += "-" + strconv.Itoa(ports[n-1])
		}
		parts = append(parts, part)
		ports = ports[n:]
	}
	return strings.Join(parts, ",")
}
