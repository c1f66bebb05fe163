package wire

// This file defines how a gateway tells clients with several gateways whether to avoid it.

// MethodReadiness takes no arguments, and returns a Readiness. A process that lacks it counts as Ready.
const MethodReadiness = "__standing__"

// Readiness says how fit a gateway is for calls. Lower is better.
type Readiness uint64

// The levels. If the leader's machine is cut off, all gateways are isolated until the others have elected a new one.
// Alone distinguishes that machine during the election, and Unready distinguishes the others after it.
const (
	Ready    Readiness = iota
	Unready            // it starts or stops, or its servers are catching up or have withdrawn
	Isolated           // it cannot reach a majority of the coordination service, or misses a host after its servers have withdrawn
	Alone              // it is isolated, and cannot reach servers on two other hosts either
)
