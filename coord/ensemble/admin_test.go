package ensemble

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// survey is what slots answer whose members have an ensemble that wants a list
// of slots. Those in lower case do not answer.
func survey(open bool, slots ...string) *Survey {
	e := Ensemble{ID: 7, Serves: true, Open: open, Confirmed: map[ID]string{}}
	s := &Survey{Answers: map[string]*Answer{}, Ensemble: &e}
	for i, name := range slots {
		address := strings.ToUpper(name) + ":2379"
		id := ID(i + 1)
		e.Wanted = append(e.Wanted, address)
		e.Members = append(e.Members, Member{ID: id, Address: address})
		s.Asked = append(s.Asked, address)
		if name == strings.ToUpper(name) {
			s.Answers[address] = &Answer{
				Address: address, Data: true, Record: &Record{Permanent: true, Ensemble: 7, Member: id},
				Member: &Status{ID: id},
			}
		}
	}
	return s
}

// chooses makes an ensemble choose its members itself.
func (s *Survey) chooses(voters int, learner string) *Survey {
	s.Ensemble.Voters, s.Ensemble.Learner = voters, learner
	return s
}

func TestChange(t *testing.T) {
	for name, c := range map[string]struct {
		s           *Survey
		add, remove []string
		want        string // the new list, or a part of the error
	}{
		"add two":                             {survey(true, "A"), []string{"C:2379", "B:2379"}, nil, "A:2379,B:2379,C:2379"},
		"add one that is there":               {survey(true, "A"), []string{"A:2379"}, nil, "A:2379"},
		"remove one of three":                 {survey(true, "A", "B", "C"), nil, []string{"B:2379"}, "A:2379,C:2379"},
		"remove the one that is down":         {survey(true, "A", "b", "C"), nil, []string{"B:2379"}, "A:2379,C:2379"},
		"remove another one":                  {survey(true, "A", "b", "C"), nil, []string{"C:2379"}, "no majority"},
		"remove the last":                     {survey(true, "A"), nil, []string{"A:2379"}, "last member"},
		"remove another":                      {survey(true, "A"), nil, []string{"B:2379"}, "not a member"},
		"replace the only one":                {survey(true, "A"), []string{"B:2379"}, []string{"A:2379"}, "B:2379"},
		"before it opened":                    {survey(false, "A"), []string{"B:2379"}, nil, "not complete"},
		"remove a machine that may be chosen": {survey(true, "A").chooses(3, ""), nil, []string{"B:2379"}, "A:2379"},
		"add one that is not chosen":          {survey(true, "A", "B", "C").chooses(3, ""), []string{"D:2379"}, nil, "cluster replace OLD NEW"},
		"choose another one":                  {survey(true, "A", "B", "C").chooses(3, ""), []string{"D:2379"}, []string{"A:2379"}, "B:2379,C:2379,D:2379"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := c.s.planChange(c.add, c.remove)
			text := strings.ToUpper(joinAddresses(got))
			if err != nil {
				text = err.Error()
			}
			if !strings.Contains(text, c.want) || err == nil && text != c.want {
				t.Errorf("%q, want %q", text, c.want)
			}
		})
	}
}

func TestCheck(t *testing.T) {
	lost := survey(true, "A", "b", "c")
	lost.Ensemble = nil
	lost.Answers["A:2379"].Member = nil
	noSpace := survey(true, "A", "B", "c")
	noSpace.Ensemble = nil
	noSpace.Answers["A:2379"].Member, noSpace.Answers["A:2379"].Waits = nil, "the disk is full"
	empty := survey(true, "A", "B")
	empty.Ensemble = nil
	for _, a := range empty.Answers {
		a.Member, a.Data = nil, false
	}
	expiring := survey(true, "A", "B", "C")
	expiring.Answers["B:2379"].Expires = time.Now().Add(24 * time.Hour)
	expiring.Answers["C:2379"].Expires = time.Now().Add(20 * 24 * time.Hour)
	full := survey(true, "A", "B", "C")
	full.Answers["C:2379"].Member.InUse, full.Answers["C:2379"].Member.Quota = 100<<20, 128<<20
	for name, c := range map[string]struct {
		s    *Survey
		want []string // parts of what is said, in order
	}{
		"healthy":             {survey(true, "A", "B", "C"), nil},
		"healthy, of two":     {survey(true, "A", "B"), nil},
		"one is down":         {survey(true, "A", "B", "c"), []string{"C:2379 does not answer", "cluster replace", "one more stops"}},
		"one of five is down": {survey(true, "A", "B", "C", "D", "e"), []string{"E:2379 does not answer"}},
		"the learner is down": {survey(true, "A").chooses(3, "B:2379"), []string{"B:2379 does not answer", "After ten minutes"}},
		"most are down":       {lost, []string{"no answer from B:2379,C:2379", "cluster recover --destroyed B:2379,C:2379"}},
		"a full disk":         {noSpace, []string{"no answer from C:2379", "A:2379 has no member: the disk is full", "no MIX\nrepair what is named"}},
		"no data":             {empty, []string{"the data of A:2379,B:2379 is lost", "cluster restore"}},
		"an old certificate":  {expiring, []string{"the certificate of B:2379 expires"}},
		"almost full":         {full, []string{"the data of C:2379 has 100 MB of at most 128"}},
		"nothing answers":     {&Survey{Asked: []string{"A:2379"}}, []string{"no slot answers: A:2379"}},
	} {
		t.Run(name, func(t *testing.T) {
			var text strings.Builder
			problems := c.s.Check()
			for _, p := range problems {
				text.WriteString(p.What + "\n" + p.Do + "\n")
			}
			rest := text.String()
			for _, want := range c.want {
				_, after, found := strings.Cut(rest, want)
				if !found {
					t.Fatalf("%q is missing, or in another place:\n%s", want, text.String())
				}
				rest = after
			}
			if len(c.want) == 0 && len(problems) > 0 {
				t.Errorf("problems: %+v", problems)
			}
		})
	}
}

func TestSurvivor(t *testing.T) {
	members := []Member{{ID: 1}, {ID: 2}, {ID: 3}}
	a := survivingMemberData{slot: Slot{"A", 2379, 2380}, isLocal: true, logEnd: logPosition{2, 10}, record: &Record{Ensemble: 7, Member: 1}, members: members}
	b := survivingMemberData{slot: Slot{"B", 2379, 2380}, logEnd: logPosition{2, 11}, record: &Record{Ensemble: 7, Member: 2}, members: members}
	successor := a
	successor.logEnd, successor.record = logPosition{1, 5}, &Record{Ensemble: 8, Member: 9, Ancestors: []ID{7, 8}}
	s := survey(true, "A", "b", "c")
	for name, c := range map[string]struct {
		left      map[string]survivingMemberData
		destroyed []string
		serves    bool
		want      string // the slot, or a part of the error
	}{
		"one is left":              {map[string]survivingMemberData{"A:2379": a}, []string{"B:2379", "C:2379"}, false, "A:2379"},
		"a silent one is not lost": {map[string]survivingMemberData{"A:2379": a}, []string{"B:2379"}, false, "--destroyed B:2379,C:2379"},
		"two are left":             {map[string]survivingMemberData{"A:2379": a, "B:2379": b}, []string{"B:2379", "C:2379"}, false, "most members still have"},
		"nothing is left":          {nil, []string{"A:2379", "B:2379", "C:2379"}, false, "no slot has any data"},
		"it serves":                {map[string]survivingMemberData{"A:2379": a}, nil, true, "has a majority"},
		"the data of a successor":  {map[string]survivingMemberData{"A:2379": successor, "B:2379": b}, []string{"B:2379", "C:2379"}, false, "A:2379"},
		"another machine has it":   {map[string]survivingMemberData{"B:2379": b}, []string{"B:2379", "C:2379"}, false, "B:2379 has the latest data"},
	} {
		t.Run(name, func(t *testing.T) {
			s := *s
			if !c.serves {
				s.Ensemble = nil
			}
			best, err := s.chooseDataToRecover(c.left, c.destroyed)
			text := best.slot.String()
			if err != nil {
				text = err.Error()
			}
			if !strings.Contains(text, c.want) {
				t.Errorf("%q, want %q", text, c.want)
			}
		})
	}
}

func TestSnapshotsFromTheFutureAreTheOldest(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1e9, 0)
	write := func(name string, at time.Time) string {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	yesterday := now.AddDate(0, 0, -1)
	right, wrong := write("2001.db", yesterday), write("2002.db", now.AddDate(1, 0, 0))

	if copies, newest := listSnapshots(dir, now); !slices.Equal(copies, []string{wrong, right}) || !newest.Equal(yesterday) {
		t.Errorf("the copies are %q, the newest of %v", copies, newest)
	}
}

// A copy of the database is made from time to time, and the oldest is removed.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, c := range []struct {
		newest, started time.Time
		want            bool
	}{
		{time.Time{}, now, false},
		{time.Time{}, now.Add(-time.Hour), true},
		{now.Add(-time.Hour), now.Add(-time.Hour), false},
		{now.Add(-13 * time.Hour), now, true},
	} {
		if got := isSnapshotDue(now, c.newest, c.started); got != c.want {
			t.Errorf("newest %v, started %v: %v", c.newest, c.started, got)
		}
	}

	m := newMachines(t, 1)
	m.start(0)
	m.settled()
	h := &slotHost{Slot: m.slots[0], folder: memberFolder(t.TempDir()), child: &memberProcess{started: now.Add(-time.Hour)}, quota: defaultQuota}
	dir := h.folder.path(snapshotDir)
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	old := now.Add(-20 * time.Hour)
	for _, name := range []string{"1.db", "11.db", "12.db", "13.db"} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, old, old); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second time it is too early
		if err := h.takeSnapshotIfDue(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	if err != nil || len(files) != snapshotCount || slices.Contains(files, filepath.Join(dir, "1.db")) {
		t.Fatalf("copies: %q, %v", files, err)
	}
	if err := restoreDatabase(files[len(files)-1], t.TempDir(), m.slots[0], Record{Token: "t"}); err != nil {
		t.Errorf("the copy cannot be restored: %v", err)
	}
}

func TestCheckAfterRenumbering(t *testing.T) {
	s := &Survey{
		Asked:   []string{"new:2379", "old1:2379", "old2:2379", "old3:2379"},
		Answers: map[string]*Answer{"new:2379": {Data: true, Record: &Record{Permanent: true, Ensemble: 7, Address: "old1:2379"}}},
	}
	if advice := fmt.Sprint(s.Check()); !strings.Contains(advice, "--cluster new:2379") || strings.Contains(advice, "--destroyed") {
		t.Errorf("intact machines get the advice %s", advice)
	}
}
