package linear

import (
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestAttachments(t *testing.T) {
	const hash = 7
	for _, features := range [][]uint64{{hash}, {hash, 8}, {8, hash}} {
		for _, want := range [][2]string{{"", ""}, {"first", ""}, {"", "second"}, {"first", "second"}} {
			sent := Diff{tables: 2}
			for _, feature := range features {
				sent.push(feature, &change{name: []byte("feature")})
			}
			sent.Attach(hash, Attachments{[]byte(want[0]), []byte(want[1])})

			d := mpack.Decode(new(mpack.NewReader(sent.Append(nil))))
			attached := ReadDiff(d, 2, 0).Attachments(hash)
			if got := [2]string{string(attached[0]), string(attached[1])}; got != want || d.Err() != nil {
				t.Errorf("after the features %v, the attachments are %q, want %q: %v", features, got, want, d.Err())
			}
		}
	}
}
