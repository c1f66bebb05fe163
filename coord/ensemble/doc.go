// Package ensemble runs the etcd ensemble that coordinates a cluster, with members
// hosted by the cluster's own processes. Clients of the ensemble are in package
// coord/etcd.
//
// A [Slot] is the place of one member, and a [Host] contends for the slots of its machine.
// Each slot stores a [Record] of its ensemble, and reports its state to others as an [Answer].
// Commands that inspect, change and repair an [Ensemble] use a [Survey], which [Look] returns.
//
// # Slots
//
// A list names slots, each with one etcd member. All processes on a machine
// whose address is in the list try to lock the directory of that slot. The one
// that gets the lock hosts the member, which runs in a separate process. When
// the host stops, another takes over, with the same directory and the same
// identity.
//
// All processes use the ensemble over the network, whether they host a member or
// not.
//
// # Ensembles
//
// The hardest part is to bootstrap without a split brain, because there is no
// consensus yet that could decide which slot begins.
//
// The first slot of the sorted list founds the ensemble, after every other
// slot has answered that it has never joined one. The others join it as
// learners and are promoted to voters. The ensemble opens, which means that it
// accepts writes, after every slot has recorded permanently that it belongs to
// it. From then on, a majority is enough. As long as one listed slot still has
// its data, no order of starts and failures can therefore create a second
// ensemble. A slot that has lost its data joins again as a new member.
//
// After that, the ensemble has its own list of wanted slots. The list that a
// process is started with is only used to find the ensemble. The operator changes
// the wanted slots or, if machines offer theirs, the ensemble does so itself.
//
// The host of each slot runs a reconciliation loop: it observes the state, takes one
// step, and observes again. All decisions are pure functions of that state: decide.go
// chooses what happens to the slot, duty.go what its host changes in the ensemble, and
// placement.go which machines get members.
package ensemble
