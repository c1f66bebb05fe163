package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/declared"
	"github.com/jubatus/jubatus-go/learner/config"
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
		if byKey[c.Key] = &all[i]; c.Kind != cell.Weight {
			continue
		}
		if weight >= 0 {
			return nil, config.Invalid(fmt.Sprintf("only one column can be the weight, not both %.100q and %.100q", all[weight].Key, c.Key))
		}
		weight = i
	}
	return byKey, nil
}

// Key is a key of some data. It belongs to the Reader that has met it.
type Key struct {
	Name string
	Hash uint64

	// Column is where a model caches the key's column, and Stamp for which state of the model.
	Column int32
	Stamp  uint64

	head, mask uint64 // the first eight bytes of the name, and the bits that it has of them
	array      *Key   // the key without its indexes, which may be this one
	next       *Key   // the key that followed this one last time
	kind       cell.Kind
	guessed    bool // whether values that do not fit the kind are read as if there were none
	target     bool
	spelling   *cell.Spelling
}

// Declared reports whether the key has a permanent kind.
func (k *Key) Declared() bool { return k.kind != cell.Unknown && !k.guessed }

// keys finds the Key for a name. Most data have their keys in the same order, so readers try the
// successor of the previous key first.
type keys struct {
	declarations Declarations
	byName       map[string]*Key
	bytes        int // of the names and their Keys
	start        Key // precedes the first key of a datum
}

const (
	keyBytes = 128     // besides the name
	keptKeys = 1 << 23 // bytes
)

var usualSpelling cell.Spelling

// is reports whether a key has a name. Most are so short that one comparison of words is enough.
func (k *Key) is(name []byte) bool {
	if len(name) > 8 || cap(name) < 8 {
		return k.Name == string(name)
	}
	return len(k.Name) == len(name) && (binary.LittleEndian.Uint64(name[:8])^k.head)&k.mask == 0
}

func (k *keys) named(name []byte) *Key {
	if key := k.byName[string(name)]; key != nil {
		return key
	}
	key := &Key{Name: string(name), Hash: Hash(0, name), spelling: &usualSpelling}
	var head [8]byte
	key.array, key.mask = key, 1<<(8*copy(head[:], name))-1
	key.head = binary.LittleEndian.Uint64(head[:])
	if d := k.declarations[key.Name]; d != nil && !(d.Guessed && d.Kind == cell.Ignored) {
		key.kind, key.guessed, key.target, key.spelling = d.Kind, d.Guessed, d.Target, &d.Spelling
	} else if n := cell.Base(name); n < len(name) {
		a := k.named(name[:n])
		if key.array, key.spelling = a, a.spelling; a.kind == cell.Number || a.kind == cell.Time {
			key.kind, key.guessed = a.kind, a.guessed
		}
	}
	if k.byName == nil {
		k.byName = map[string]*Key{}
	}
	k.byName[key.Name] = key
	k.bytes += keyBytes + len(name)
	return key
}

// trim forgets all keys if there are too many.
func (k *keys) trim() {
	if k.bytes > keptKeys {
		*k = keys{declarations: k.declarations}
	}
}
