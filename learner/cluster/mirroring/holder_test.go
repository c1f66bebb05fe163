package mirroring

import (
	"bytes"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestJudge(t *testing.T) {
	register := func(s *situation) { s.registered = manifest.Servers{{ID: "owner"}} }
	for name, test := range map[string]struct {
		change func(*situation)
		want   verdict
	}{
		"the owner is gone":               {func(*situation) {}, takeOver},
		"it is only away":                 {func(s *situation) { s.manifest.Roster["owner"] = manifest.Member{} }, keep},
		"it is joining again":             {register, keep},
		"it has another mirror":           {func(s *situation) { s.record.Mirror = "second" }, discard},
		"it has revoked this one":         {func(s *situation) { s.record = syncState{} }, discard},
		"the holder is not in the roster": {func(s *situation) { clear(s.manifest.Roster) }, keep},
		"the holder has an earlier epoch": {func(s *situation) { s.epoch-- }, keep},
		"the manifest is being restored":  {func(s *situation) { s.manifest.Legacy = true }, keep},
		"a takeover was interrupted": {func(s *situation) {
			register(s)
			s.record.TakenOver = true
		}, takeOver},
	} {
		s := situation{
			owner: "owner", mirror: "first", record: syncState{Mirror: "first"}, holder: "holder", epoch: 7,
			manifest: manifest.Manifest{Epoch: manifest.Epoch{Number: 7}, Roster: map[string]manifest.Member{"holder": {}}},
		}
		test.change(&s)
		if got := judge(s); got != test.want {
			t.Errorf("%s: the verdict is %d, want %d", name, got, test.want)
		}
	}
}

func FuzzMessage(f *testing.F) {
	decode := func(b []byte) (m message, err error) {
		r := mpack.NewReader(b)
		d := mpack.Decode(&r)
		m.decode(d)
		return m, d.Err()
	}

	f.Add(message{"classifier", "owner", "second", true, 7, "first", waiting.Changes{Time: -1, Added: []byte("a"), Ended: []byte("e")}}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decode(b)
		if err != nil {
			return
		}
		if again, err := decode(m.encode()); err != nil || !bytes.Equal(again.encode(), m.encode()) {
			t.Errorf("%+v is read as %+v, %v", m, again, err)
		}
	})
}
