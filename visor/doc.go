// Package visor implements the process agent of a machine. A controller
// requests the number of servers that a cluster should have on this machine;
// the agent starts them, keeps them running and stops them.
//
// Decisions are made by pure functions on plain data (plan.go). The other
// files run processes, store their output, answer calls, and record the
// processes in a file, so that the next agent can take them over if this one
// is killed. The format of the calls is in wire.go.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package visor
