// Package wanted reconciles the servers of a cluster with the desired state that "jubatus model" has declared.
//
// Commands never start or stop a server. They change the [Record], one node in the coordination service, which has a [Model]
// for each wanted model and a [Departure] for each machine that is being removed. Every machine runs a [Reconciler], which
// watches the record and has three jobs:
//
//   - It starts and stops its own servers through its [Agent], until they match the record (steps.go, reconciler.go).
//   - It loads the files that it has received for a restore, load or rollback. Each is a [Source] (source.go).
//   - On the first healthy machine only, it is the planner. That decides the placement, which is the number of each model's
//     servers on each machine (place.go, planner.go), and removes machines (depart.go).
//
// # Changes without losing data
//
// The hard part is that any machine can fail between any two steps, including the planner's. So the loop is level-triggered:
// each round derives one small step from the present state, and the progress of a change is stored in the record, not in
// memory. Every write is a compare-and-swap, and is dropped if the entry from which it was planned has changed. Another
// machine can therefore take over as the planner at any time.
//
// The placement is what should run. The roster in a model's manifest lists the servers that have its data. A server is
// added to the placement before another one is removed, and it leaves the roster only by handing over its data, or when
// the other servers are known to have that data (evict.go).
package wanted
