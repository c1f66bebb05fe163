// Command jubatus contains all programs of Jubatus: servers, proxies and
// tools. The name by which it is called selects the program, so symbolic links
// to it can replace the original's executables. If it is called as jubatus,
// the first argument selects the program.
//
// This package mostly dispatches: a registry (commands.go) collects the commands, most
// of which are implemented below cmd/internal. The subtle part is that one executable
// has three kinds of entry points. Commands such as "jubatus up" are parsed by the cli
// package. The original's programs, such as jubaclassifier, get their arguments unparsed,
// so that they keep the original's syntax. And a process that hosts the coordination
// service executes this program again to run an etcd member, which is why main calls
// ensemble.Main before anything else.
//
// This command is meant for users. docs/README.md lists its manual and reference.
package main
