// Package standing defines how a gateway tells clients with several gateways whether to avoid it.
package standing

// Method takes no arguments, and returns a Level. A process that lacks it counts as Good.
const Method = "__standing__"

// Level says how fit a gateway is for calls. Lower is better.
type Level uint64

// The levels. If the leader's machine is cut off, all gateways are isolated until the others have elected a new one.
// Alone distinguishes that machine during the election, and Unready distinguishes the others after it.
const (
	Good     Level = iota
	Unready        // it starts or stops, or its servers are catching up or have withdrawn
	Isolated       // it cannot reach a majority of the coordination service, or misses a host after its servers have withdrawn
	Alone          // it is isolated, and cannot reach servers on two other hosts either
)
