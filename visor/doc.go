// Package visor implements the process agent of a machine. A controller
// requests the number of servers that a cluster should have on this machine;
// the agent starts them, keeps them running and stops them.
//
// [Agent] is the supervisor, and [Options] configures it. [StartOptions] and [Child] are
// the arguments and results of its methods, whose format is in wire.go.
//
// All decisions are made by a childScheduler (plan.go), a state machine without I/O or a clock. Run's
// goroutine owns the scheduler: it feeds it events, executes the actions that it returns, and saves
// the state. RPC handlers and the goroutines that watch processes send functions to that goroutine.
//
// # Adoption
//
// The hardest part is that servers survive their agent, and that the next agent adopts them.
// Each child therefore runs in a session of its own, and writes its output to a file instead of
// a pipe. The agent records a child in its state file before it starts the process, so that a
// crash between the two steps leaves no unknown server. Process ids are reused, so the next
// agent only adopts a process whose boot, start time and command line match the record.
package visor
