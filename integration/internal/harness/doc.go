// Package harness starts and observes the program for the suites in the folder integration.
//
// A test chooses the smallest setting that shows its subject:
//
//   - [RunProgram] runs one command, and [Serve] starts a standalone server.
//   - [Group] is servers and a proxy on loopback, which coordinate through a [Service].
//   - [LocalMachine] is "jubatus up" on loopback.
//   - [Network] has a network namespace for each [Machine], whose link a test can cut. It needs [OwnNetwork].
//
// Every process ends with its test, which prints the output if it has failed.
package harness
