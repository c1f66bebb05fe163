package config

import "strconv"

// Reader reads the members of an object with a fixed schema and collects
// errors. Missing and mistyped members are read as zero values, so the caller
// can check Err once after reading all members.
type Reader struct {
	path  string
	block *block
	value *Value

	used     map[string]bool
	problems []problem // in the order read
}

// problem is one error, or all errors of a nested object.
type problem struct {
	message string
	nested  *Reader
}

// block is the state shared by all Readers of a block.
type block struct {
	root    *Reader
	lenient bool
	abort   *Error // a value is not an object; nothing is read after that
}

// Read returns a Reader for a block. path is the location of v in the
// configuration, for error messages: "" for the root, ".parameter" for its
// member.
func Read(v *Value, path string) *Reader { return read(v, path, false) }

// ReadLenient is like Read, but ignores unknown members.
func ReadLenient(v *Value, path string) *Reader { return read(v, path, true) }

func read(v *Value, path string, lenient bool) *Reader {
	b := &block{lenient: lenient}
	b.root = b.reader(v, path)
	return b.root
}

func (b *block) reader(v *Value, path string) *Reader {
	kind := Null
	if v != nil {
		kind = v.Kind
	}
	if kind != Object && b.abort == nil {
		b.abort = typeMismatch(Object, kind, path)
	}
	return &Reader{path: path, block: b, value: v, used: map[string]bool{}}
}

// Path returns the object's path for error messages.
func (r *Reader) Path() string { return r.path }

// Err ends reading and returns nil or a *Error that lists all errors: first the
// members that have not been read, in document order, then missing and mistyped
// members in the order in which they were read.
func (r *Reader) Err() error {
	if r.block.abort != nil {
		return r.block.abort
	}
	if messages := r.block.root.messages(nil); len(messages) > 0 {
		return Invalid(messages...)
	}
	return nil
}

func (r *Reader) messages(to []string) []string {
	for _, m := range r.value.Members {
		if !r.used[m.Name] && !r.block.lenient {
			to = append(to, `"`+m.Name+`" is not used (`+r.path+")")
		}
	}
	for _, p := range r.problems {
		if p.nested != nil {
			to = p.nested.messages(to)
		} else {
			to = append(to, p.message)
		}
	}
	return to
}

// member returns the member k, or nil if there is none or reading has stopped.
func (r *Reader) member(k string) *Value {
	if r.block.abort != nil {
		return nil
	}
	r.used[k] = true
	v, _ := r.value.Member(k)
	return v
}

// required is like member, but a missing member is an error.
func (r *Reader) required(k string) *Value {
	v := r.member(k)
	if v == nil && r.block.abort == nil {
		r.report(`"` + k + `" is not found (` + r.path + ")")
	}
	return v
}

// optional is like member, but treats null as absent.
func (r *Reader) optional(k string) *Value {
	if v := r.member(k); v != nil && v.Kind != Null {
		return v
	}
	return nil
}

func (r *Reader) report(message string) {
	r.problems = append(r.problems, problem{message: message})
}

// is reports whether v, at the given path, has a kind. Another kind is an
// error, but nil is not.
func (r *Reader) is(v *Value, kind Kind, path string) bool {
	if v == nil {
		return false
	}
	if v.Kind == kind || kind == Float && v.Kind == Integer {
		return true
	}
	r.report(mismatch(kind, v.Kind, path))
	return false
}

func (r *Reader) at(k string) string { return r.path + "." + k }

// String reads a required string.
func (r *Reader) String(k string) string {
	s, _ := r.asString(k, r.required(k))
	return s
}

// OptString reads a string that may be absent or null.
func (r *Reader) OptString(k string) (string, bool) { return r.asString(k, r.optional(k)) }

func (r *Reader) asString(k string, v *Value) (string, bool) {
	if !r.is(v, String, r.at(k)) {
		return "", false
	}
	return v.Str, true
}

// Int reads a required integer and keeps its low 32 bits.
func (r *Reader) Int(k string) int32 { return int32(r.Int64(k)) }

// OptInt reads an integer that may be absent or null, and keeps its low 32
// bits.
func (r *Reader) OptInt(k string) (int32, bool) {
	n, ok := r.OptInt64(k)
	return int32(n), ok
}

// Int64 reads a required integer.
func (r *Reader) Int64(k string) int64 {
	n, _ := r.asInt(k, r.required(k))
	return n
}

// OptInt64 reads an integer that may be absent or null.
func (r *Reader) OptInt64(k string) (int64, bool) { return r.asInt(k, r.optional(k)) }

func (r *Reader) asInt(k string, v *Value) (int64, bool) {
	if !r.is(v, Integer, r.at(k)) {
		return 0, false
	}
	return v.Int, true
}

// Float reads a required number.
func (r *Reader) Float(k string) float64 {
	v := r.required(k)
	switch {
	case !r.is(v, Float, r.at(k)):
		return 0
	case v.Kind == Integer:
		return float64(v.Int)
	default:
		return v.Float
	}
}

// Bool reads a required boolean.
func (r *Reader) Bool(k string) bool {
	b, _ := r.asBool(k, r.required(k))
	return b
}

// OptBool reads a boolean that may be absent or null.
func (r *Reader) OptBool(k string) (bool, bool) { return r.asBool(k, r.optional(k)) }

func (r *Reader) asBool(k string, v *Value) (value, ok bool) {
	if !r.is(v, Bool, r.at(k)) {
		return false, false
	}
	return v.Bool, true
}

// Any reads a required member of any kind, including null. It returns nil if
// there is none.
func (r *Reader) Any(k string) *Value { return r.required(k) }

// OptAny reads a member of any kind, or returns nil if it is absent or null.
func (r *Reader) OptAny(k string) *Value { return r.optional(k) }

// OptObjects reads an array of objects that may be absent or null. Err also
// reports their errors.
func (r *Reader) OptObjects(k string) []*Reader {
	v := r.optional(k)
	if !r.is(v, Array, r.at(k)) {
		return nil
	}
	readers := make([]*Reader, len(v.Elems))
	for i, e := range v.Elems {
		readers[i] = r.block.reader(e, r.at(k)+"["+strconv.Itoa(i)+"]")
		r.problems = append(r.problems, problem{nested: readers[i]})
	}
	return readers
}

// OptStringMap reads an object of string maps that may be absent or null, such
// as the types of a converter: {"name": {"method": "ngram", "char_num": "2"}}.
func (r *Reader) OptStringMap(k string) map[string]map[string]string {
	v := r.optional(k)
	if !r.is(v, Object, r.at(k)) {
		return nil
	}
	maps := make(map[string]map[string]string, len(v.Members))
	for _, m := range v.Members {
		if params, ok := r.stringMap(m.Value, r.at(k)+"."+m.Name); ok {
			maps[m.Name] = params
		}
	}
	return maps
}

func (r *Reader) stringMap(v *Value, path string) (map[string]string, bool) {
	if !r.is(v, Object, path) {
		return nil, false
	}
	params := make(map[string]string, len(v.Members))
	for _, m := range v.Members {
		if r.is(m.Value, String, path+"."+m.Name) {
			params[m.Name] = m.Value.Str
		}
	}
	return params, true
}
