package rows

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Declarations are the columns that a configuration states, by key.
type Declarations map[string]*declared.Column

// Declare reads the member "columns" of a configuration. Errors are those of package config.
func Declare(cfg *config.Value) (Declarations, error) {
	all, err := declared.Checked(cfg)
	if err != nil {
		return nil, err
	}
	byKey, weight := make(Declarations, len(all)), -1
	for i, c := range all {
		byKey[c.Key] = &all[i]
		if c.Kind != cell.Weight {
			continue
		}
		if weight >= 0 {
			return nil, config.Invalid(fmt.Sprintf("only one column can be the weight, not both %.100q and %.100q", all[weight].Key, c.Key))
		}
		weight = i
	}
	return byKey, nil
}

// Ignores reports whether the values of a key have no effect, by its own declaration or that of its array or an object around it.
func (d Declarations) Ignores(name string) bool {
	k := keys{declarations: &d}
	return k.named([]byte(name)).Array.kind == cell.Ignored
}

// HasNGrams reports whether a column has n-grams.
func (d Declarations) HasNGrams() bool {
	for _, c := range d {
		if c.NGrams {
			return true
		}
	}
	return false
}

// Source has the declarations that readers follow. They may change between two data.
type Source struct{ atomic.Pointer[Declarations] }

// NewSource returns a source with its first declarations.
func NewSource(d Declarations) *Source {
	s := new(Source)
	s.Store(&d)
	return s
}

// Key is a key of some data. It belongs to the Reader that has met it. The fields that each value needs
// are in its first cache line.
type Key struct {
	Hash uint64

	// A model caches the index of the key's column in Column. Stamp says for which state of the model that is valid.
	Stamp  uint64
	Column int32

	kind    cell.Kind
	guessed bool  // if set, values that do not fit the kind are read as if the key had no declaration
	usual   uint8 // has a bit for each form in which values may take the shortcut
	size    uint8 // the bytes in prefix, or 0 if the encoded key does not fit there

	prefix, mask [2]uint64 // how an encoded pair with this key begins, and the mask of these bytes
	next         *Key      // the key that followed this one last time

	Name string
	// Array is the key without its indexes, which may be this one.
	Array    *Key
	spelling *cell.Spelling
	target   bool
	ngrams   bool
	sparse   bool
	history  bool
	_        [22]byte // aligns keys with cache lines
}

// NewKey returns a key without a declaration.
func NewKey(name string) *Key {
	key := &Key{Name: name, Hash: Hash(0, []byte(name)), spelling: &usualSpelling}
	key.Array = key
	return key
}

// Declared reports whether the key has a permanent kind.
func (k *Key) Declared() bool { return k.kind != cell.Unknown && !k.guessed }

// HasHistory reports whether the key's values are ids with a history.
func (k *Key) HasHistory() bool { return k.history }

// keys finds the Key for a name. Most data have their keys in the same order, so readers try the
// successor of the previous key first.
type keys struct {
	source       *Source
	declarations *Declarations // the declarations that the known keys follow
	byName       map[string]*Key
	bytes        int    // the memory of the names and their Keys
	sparse       []*Key // see sparseKeys; nil until that is called
	history      bool   // whether a key has a history
	start        Key    // precedes the first key of a datum
}

const (
	keyBytes = 192     // the bytes of a Key without its name
	keptKeys = 1 << 23 // the size limit of the cached keys, in bytes
)

var usualSpelling cell.Spelling

// prepare precomputes the fields that the decoder's fast paths use, such as the key's encoded prefix.
func (k *Key) prepare() {
	var prefix, mask [16]byte
	if start := mpack.AppendRaw(mpack.AppendArrayHeader(prefix[:0], 2), k.Name[:min(len(k.Name), len(prefix))]); len(start) <= len(prefix) {
		k.size = uint8(copy(mask[:], bytes.Repeat([]byte{0xff}, len(start))))
	}
	for i := range k.prefix {
		k.prefix[i], k.mask[i] = binary.LittleEndian.Uint64(prefix[8*i:]), binary.LittleEndian.Uint64(mask[8*i:])
	}
	if k.spelling.Missing == nil && k.Array == k {
		k.usual = [cell.Weight + 1]uint8{cell.Unknown: 1<<numberForm | 1<<stringForm, cell.Number: 1 << numberForm, cell.Category: 1 << stringForm}[k.kind]
	}
}

func (k *keys) named(name []byte) *Key {
	if key := k.byName[string(name)]; key != nil {
		return key
	}
	key := NewKey(string(name))
	if d := (*k.declarations)[key.Name]; d != nil && !(d.Guessed && d.Kind == cell.Ignored) {
		key.kind, key.guessed, key.target, key.spelling = d.Kind, d.Guessed, d.Target, &d.Spelling
		key.ngrams, key.sparse, key.history = d.NGrams, d.Sparse, d.History
		k.history = k.history || d.History
	} else if n := cell.Base(name); n < len(name) {
		a := k.named(name[:n])
		key.Array, key.spelling = a, a.spelling
		if a.kind == cell.Number || a.kind == cell.Time {
			key.kind, key.guessed = a.kind, a.guessed
		}
	} else if k.inIgnored(key.Name) {
		key.kind = cell.Ignored
	}
	key.prepare()
	if k.byName == nil {
		k.byName = map[string]*Key{}
	}
	k.byName[key.Name] = key
	k.bytes += keyBytes + len(name)
	return key
}

// inIgnored reports whether the configuration declares an object around a key as ignored.
func (k *keys) inIgnored(name string) bool {
	for parent := range cell.Parents(name) {
		if d := (*k.declarations)[parent]; d != nil && d.Kind == cell.Ignored && !d.Guessed && !d.Target {
			return true
		}
	}
	return false
}

// trim forgets all keys if there are too many, or if the declarations have changed.
func (k *keys) trim() {
	if present := k.source.Load(); k.bytes > keptKeys || present != k.declarations {
		*k = keys{source: k.source, declarations: present}
	}
}
