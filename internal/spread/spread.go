// Package spread orders servers so that the copies of data get to different machines.
package spread

import "slices"

// ByMachine moves the first server of each machine to the front of a list, and otherwise keeps its order.
func ByMachine[T any](servers []T, machine func(T) string) {
	front := 0
	for i, server := range servers {
		name := machine(server)
		if slices.ContainsFunc(servers[:front], func(other T) bool { return machine(other) == name }) {
			continue
		}

		copy(servers[front+1:], servers[front:i])
		servers[front] = server
		front++
	}
}
