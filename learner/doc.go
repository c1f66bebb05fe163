// Package learner implements one [Server]: it runs one engine with a network port, a configuration, model files and,
// optionally, a cluster. [Options] has its settings. docs/architecture.md has a map of the packages below this one.
//
// # Running a server
//
//	s, err := learner.New(opts, classifier.New)
//	err = s.Run(ctx)
//
// Run logs the startup, reads the configuration, creates the engine, opens the
// port and answers calls until ctx is done. Then it completes pending calls
// and stops. Test only reads the configuration and creates the engine. Both
// return nil or a *daemon.ExitError with the exit code of the process.
//
// In a cluster, the server opens its port first, is registered in the coordination tree, gets its
// configuration from there, and shares what it learns through package mix. One lifecycle state
// decides whether it is ready, and which calls it executes.
//
// # The path of a call
//
// The hard part is that a server answers calls while it starts, catches up, hands its data over and stops. So every call first
// passes admission control (admit.go), which asks the lifecycle and the cluster's manifest whether the call may run now, must wait,
// or should go to another server. Then it passes a fixed list of middleware layers (layers.go), such as ownership of keys and late
// labels. The innermost handler decodes the call, runs the engine's handler, and journals its changes (execute.go). The
// reply is only sent once the journal has them.
//
// # Locks
//
// One read-write lock protects the model. Handlers lock it in the mode that the
// service table declares. Saving and get_status lock it for reading, loading
// and the mixer for writing. Arguments are decoded before the lock is taken,
// and files are decoded and written without it.
package learner
