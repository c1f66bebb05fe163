// Package jsonwire converts the arguments and results of calls between JSON and
// the wire format, according to the types in the service tables.
//
//	string    "text", or {"$base64": "…"} for bytes that are not UTF-8
//	int32 …   1
//	double    1.5, or "NaN", "Infinity", "-Infinity"
//	[T]       [T, …]; a single T is accepted, too
//	{…: T}    {"key": T, …}
//	struct    {"member": …, …}, or an array of the members in order
//	datum     {"text": "cheap pills", "price": 9.5, "user": {"age": 31}}
//
// In a datum, text, numbers and {"$base64": "…"} are values of these kinds,
// true and false are the numbers 1 and 0, and null is no value. The value of a
// nested member has the key "user/age", that of an element "tags[0]". The
// wire's own form is [[[key, text], …], [[key, number], …], [[key, bytes], …]].
// Results have it where an object would lose something: where a key occurs
// twice, or text is not UTF-8.
//
// Without types, AppendAny and AppendText convert any JSON and MessagePack. An
// integer and a double differ there by a point or an exponent, bytes are
// {"$b64": "…"} and doubles that JSON lacks {"$f64": "NaN"}. With types, both
// are accepted.
package jsonwire
