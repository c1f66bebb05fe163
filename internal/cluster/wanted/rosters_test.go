package wanted

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
)

func TestAWithdrawnServerIsNotStopped(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	store := manifest.Store{Coordinator: c, Type: "classifier", Name: "mail"}
	if err := coord.Prepare(t.Context(), c, store.Type, store.Name); err != nil {
		t.Fatal(err)
	}
	member := manifest.Server{Identity: coord.Identity{Host: "127.0.0.1", Port: 9199}, ID: "A", Disk: true}
	_, err := store.Update(t.Context(), func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error) {
		return manifest.Manifest{Cluster: "C"}.Admit(member, nil), nil
	})
	if err != nil {
		t.Fatal(err)
	}

	for running, want := range map[string][]string{"mail": nil, "another": {"A"}} {
		own := []Server{{Type: store.Type, Name: running, ID: member.Identity.String(), Registered: true}}
		if got, err := readStopped(t.Context(), store, own); err != nil || !slices.Equal(got, want) {
			t.Errorf("beside a server of %s: got %v, %v, want %v", running, got, err, want)
		}
	}
}
