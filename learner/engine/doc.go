// Package engine defines the interface between a learner server and its engine:
// how calls reach the engine, and how its model is saved, loaded and mixed. An
// engine has no access to the network, the coordination service or the clock
// except through its [Env].
//
// A [Factory] builds an [Engine], which has a [Handler] for each of its methods. A
// [Call] carries the arguments, the result and the model lock of one call. A [Mixable]
// is a part of the model that servers share by MIX.
//
// optional.go and mixable.go declare what an engine can offer beyond that, and [Peers] what it can ask of its cluster.
//
// # Deterministic replay
//
// The hardest part is that a server journals calls, not their effects, and recovers by
// replaying them. A [Recorder] receives each [Change] while the model is still locked, so
// the journal has the order in which the changes were made. A replay only gives the same
// model if handlers are deterministic. They must get new ids, the time and similar values
// through [Call.Number], [Call.Time] and [Call.Bytes], which record them. Hidden state, such
// as a random generator, must be saved with the model through [Stateful].
package engine
