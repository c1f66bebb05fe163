// Package standing defines how a gateway tells clients with several gateways whether to avoid it.
package standing

// Method takes no arguments, and returns a Level. A process that lacks it counts as Good.
const Method = "__standing__"

// Level says how fit a gateway is for calls. Lower is better.
type Level uint64

// The levels. After an election, Unready distinguishes the majority from a machine that is still cut off.
const (
	Good     Level = iota
	Unready        // it starts or stops, or its servers are catching up
	Isolated       // it cannot reach a majority of the coordination service
)
