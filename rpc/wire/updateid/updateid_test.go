package updateid

import (
	"bytes"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestTagFollowsTheDeclaredArguments(t *testing.T) {
	tag := New(time.Unix(1, 2))
	tag.Owners, tag.Admitted = 2, true
	declared := mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendRaw(nil, "cluster"), "key"), 1.5)
	params := tag.Append(append(mpack.AppendArrayHeader(nil, 4), declared...))

	known, surplus := Split(params, 2)
	if got, ok := Read(surplus); !ok || got != tag || !bytes.Equal(known, declared) {
		t.Errorf("the arguments are %q and %+v, want %q and %+v", known, got, declared, tag)
	}
}

func TestOtherArgumentsAreNoTags(t *testing.T) {
	for name, args := range map[string][]byte{
		"none":                  nil,
		"a number":              mpack.AppendUint(nil, 1),
		"a short text":          mpack.AppendRaw(nil, "text"),
		"a text of that length": mpack.AppendRaw(nil, "eighteen byte text"),
		"no id":                 Tag{Time: 1, Owners: 1}.Append(nil),
		"no time":               Tag{ID: 1, Owners: 1}.Append(nil),
		"no owners":             Tag{ID: 1, Time: 1}.Append(nil),
		"a time near its end":   Tag{ID: 1, Time: 1 << 63, Owners: 1}.Append(nil),
	} {
		if tag, ok := Read(args); ok {
			t.Errorf("%s: the tag is %+v", name, tag)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(Tag{ID: 1, Time: 2, Owners: 2}.Append([]byte{0x92, 0xa0}))
	f.Fuzz(func(t *testing.T, params []byte) {
		_, surplus := Split(params, 0)
		tag, ok := Read(surplus)
		if again, _ := Read(tag.Append(nil)); ok && again != tag {
			t.Errorf("%+v is read as %+v", tag, again)
		}
	})
}
