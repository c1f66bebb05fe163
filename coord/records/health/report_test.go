package health

import (
	"errors"
	"reflect"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func TestSelections(t *testing.T) {
	all := Reports{
		{ID: "0", Type: "stat", Name: "a"},
		{ID: "1", Type: "stat", Name: "b", Withdrawn: "a fault"},
		{ID: "2", Type: "graph", Name: "a"},
		{ID: "3"},
	}
	for want, selected := range map[string]Reports{"0": all.Of("stat", "a"), "1": all.Withdrawn(), "3": all.OfAgents()} {
		if len(selected) != 1 || selected[0].ID != want {
			t.Errorf("got %+v, want only the report %s", selected, want)
		}
	}
}

// The updates of a withdrawn server count as shared only if a working server is known to have them.
func TestShared(t *testing.T) {
	updates := func(epoch, n uint64) *Updates { return &Updates{Epoch: epoch, Changes: changes.VersionVector{7: n}} }
	own := updates(1, 5)
	for name, test := range map[string]struct {
		acknowledged *Updates
		other        Report
		want         bool
	}{
		"the other server has all":      {own, Report{Mixed: own}, true},
		"it lacks one":                  {own, Report{Mixed: updates(1, 4)}, false},
		"it has a later model":          {own, Report{Mixed: updates(2, 0)}, true},
		"it does not say":               {own, Report{}, false},
		"it has withdrawn, too":         {own, Report{Mixed: own, Withdrawn: "a fault"}, false},
		"its disk hangs":                {own, Report{Mixed: own, Disk: Hung}, false},
		"its disk is slow":              {own, Report{Mixed: own, Disk: Slow}, true},
		"the own updates are not known": {nil, Report{Mixed: own}, false},
	} {
		withdrawn := Report{Withdrawn: "a fault", Acknowledged: test.acknowledged}
		if got := (Reports{withdrawn, test.other}).Shared(withdrawn); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestFaults(t *testing.T) {
	for events, want := range map[string]struct {
		faulty bool
		causes int
	}{
		"": {false, 0}, "0slow": {true, 0}, "0withdrawn": {true, 0}, "0hung": {true, 1}, "0>1 0>2": {true, 2},
	} {
		r := healthy("abc").with(events).Reports[0]
		if r.Faulty() != want.faulty || len(r.Causes()) != want.causes {
			t.Errorf("%q: Faulty is %t, with the causes %q", events, r.Faulty(), r.Causes())
		}
	}
}

func TestReadSkipsInvalidReports(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	valid := Report{Server: coord.Identity{Host: "10.0.0.1", Port: 1}, Disk: Hung}

	err := coord.CreateDirs(t.Context(), c, coord.Root, Path)
	for name, text := range map[string][]byte{valid.Server.String(): valid.Text(), "10.0.0.2_1": []byte("{"), "nameless": valid.Text()} {
		_, failed := c.Create(t.Context(), Path+"/"+name, text, coord.Ephemeral)
		err = errors.Join(err, failed)
	}
	if err != nil {
		t.Fatal(err)
	}

	if got, err := Read(t.Context(), c); err != nil || !reflect.DeepEqual(got, Reports{valid}) {
		t.Errorf("got %+v, %v", got, err)
	}
}
