package ensemble

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

func TestNameResolvesLate(t *testing.T) {
	t.Parallel()
	list := strings.Replace(freeList(t, 1), "127.0.0.1", "localhost", 1)
	var lookups atomic.Int32
	h, err := Start(t.Context(), Config{Slots: parse(t, list), Dir: t.TempDir(), Logger: quiet(), resolver: func(string) ([]netip.Addr, error) {
		switch lookups.Add(1) {
		case 1:
			return nil, errors.New("no such host")
		case 2: // the machine's earlier address
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		}
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Stop()
	create(t, connect(t, list), "/hosted", coord.Persistent)
}

func TestUnwritableDirectory(t *testing.T) {
	if runtime.GOOS != "linux" {
		need.Missing(t, "the /sys of Linux, in which not even root can write")
	}
	t.Parallel()
	ensemble, list, dir := freeList(t, 1), freeList(t, 1), filepath.Join(t.TempDir(), "link")
	start(t, ensemble, t.TempDir(), "")
	c := connect(t, ensemble)
	if err := os.Symlink("/sys", dir); err != nil {
		t.Fatal(err)
	}
	h := start(t, list, dir, "")
	h.Use(c)
	reported := func() bool {
		problems, err := Unhosted(soon(t), c)
		return err == nil && slices.ContainsFunc(problems, func(p Problem) bool { return strings.Contains(p.What, dir) })
	}
	poll.Until(t, "the directory is named", func() bool { return reported() && strings.Contains(h.Waits(), dir) })
	repaired := dir + ".new"
	if err := errors.Join(os.Symlink(filepath.Dir(dir), repaired), os.Rename(repaired, dir)); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the slot is hosted", func() bool { return hosting(nil, list) && !reported() })
}

func TestCorruptionIsReported(t *testing.T) {
	t.Parallel()
	list := freeList(t, 1)
	start(t, list, t.TempDir(), "")
	create(t, connect(t, list), "/open", coord.Persistent)
	c, err := connectToMembers(nil, parse(t, list)...)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	status, err := c.Status(soon(t), list)
	if err == nil {
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_CORRUPT, MemberID: status.Header.MemberId}
		_, err = pb.NewMaintenanceClient(c.ActiveConnection()).Alarm(soon(t), alarm)
	}
	if err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the member is named", func() bool {
		problems := Look(t.Context(), nil, parse(t, list)).Check()
		return len(problems) > 0 && strings.Contains(problems[0].What, "the data of "+list+" differ")
	})
}
