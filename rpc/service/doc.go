// Package service declares the eleven services as data: for each method its
// name, arguments, result and role, how a proxy routes it and combines several
// results, and how it locks the model. Learners register their handlers
// according to these tables. The proxy, HTTP, clients and documentation are
// derived from them, too.
//
// A [Service] lists its methods, and each [Method] has a [Field] for each argument and for
// its result. To read the tables, range over [Services], the Methods of each and [Common],
// which every service has, too. A [Type] describes a value on the wire, and
// [Structs] lists the types with names:
//
//	for _, s := range service.Services() {
//		for _, m := range slices.Concat(s.Methods, service.Common()) {
//			fmt.Printf("%s.%s: %s\n", s.Type, m.Name, m.Doc)
//			for _, a := range m.Args {
//				fmt.Printf("  %s %s: %s\n", a.Name, a.Type, a.Doc)
//			}
//			fmt.Printf("  returns %s %s: %s\n", m.Result.Name, m.Result.Type, m.Result.Doc)
//		}
//	}
//
// The hardest part of adding a method is to choose its [Routing], which must match where
// the engine keeps its data. A model that MIX replicates can be called on any server. Data
// that is sharded by key must be called on the key's owners on the hash ring. A change that
// every server needs at once is broadcast, and its [Aggregation] combines the results. The
// constructors in tables.go name the usual combinations.
package service
