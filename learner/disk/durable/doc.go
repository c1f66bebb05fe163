// Package durable keeps a server's model in a state directory, so that no acknowledged update is lost when the process ends.
//
// It is a write-ahead log with checkpoints. A [Store] combines three parts, each of which uses only those before it:
//
//   - The journalRecorder appends each change of the model to the journal. A record has the part of a call that was applied, and the
//     values that did not come from the client, such as new ids.
//   - The checkpointer writes copies of the model, and deletes the records that are no longer needed. An updateGate keeps updates out
//     while it copies, so that a checkpoint has all of a call or nothing.
//   - The restorer loads the last checkpoint after a restart, and replays the later records through the engine's own handlers.
//
// # In a cluster
//
// The hard part is that a model also changes without calls. The results of MIX are journaled like calls. But a server that has
// missed a MIX adopts the whole model of another one, to which its journal does not lead. It then replays those of its own records
// that the adopted model lacks, and writes a checkpoint. The model's version vector says which records these are (incarnations.go). So a
// record must stay in the journal until every model that the server could adopt contains it.
//
// # Locks
//
// Locks are taken in this order: the checkpointer's, the recorder's gate, Options.Model. The restorer has none: it runs before the
// store is open, or while the first two are held.
package durable
