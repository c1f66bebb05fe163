package up

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// A machine that was killed at any step of joining does not found a cluster, but one that was founding continues.
func TestInterruptedStart(t *testing.T) {
	for _, test := range []struct {
		name    string
		members []string
		missing []string // of a founder's files
		pending bool
		want    error
	}{
		{"founding", nil, []string{cert.CertFile}, false, nil},
		{"founded", nil, nil, false, nil},
		{"asked", nil, []string{cert.CertFile, cert.AuthorityKeyFile, cert.AuthorityFile}, true, errUnfinished},
		{"admitted", []string{"127.0.0.1:1"}, []string{cert.CertFile, cert.AuthorityKeyFile, cert.AuthorityFile}, false, errUnfinished},
		{"writing certificates", nil, []string{cert.CertFile, cert.AuthorityKeyFile}, false, errUnfinished},
		{"joined without members", nil, []string{cert.AuthorityKeyFile}, false, errStranded},
	} {
		port := porttest.Reserve(t, 3)
		m := &coordination.Machine{Dir: t.TempDir(), Address: "127.0.0.1", Port: port, CoordPort: port + 1, Members: test.members}
		err := errors.Join(m.Write(), enroll.Found(m.TLS(), m.Address, time.Hour))
		for _, name := range test.missing {
			err = errors.Join(err, os.Remove(filepath.Join(m.TLS(), name)))
		}
		if test.pending && err == nil {
			_, _, _, err = cert.PendingRequest(m.TLS())
		}
		if err != nil {
			t.Fatal(err)
		}
		r := &run{settings: &settings{dir: m.Dir, address: m.Address, lifetime: time.Hour}, stderr: io.Discard}
		if err := r.prepare(t.Context()); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", test.name, err, test.want)
		}
	}
}

func TestCheckFounding(t *testing.T) {
	for _, test := range []struct {
		joined               bool
		members, files, want string
	}{
		{false, "", "", "<nil>"},
		{true, "127.0.0.1:2479", "", "<nil>"},
		{true, "127.0.0.1:2379", "", "member of another machine"},
		{true, "", "127.0.0.1_2379/record", "<nil>"},
		{true, "", "203.0.113.77_2379/record", "<nil>"},
		{true, "", "127.0.0.2_2379/record", "<nil>"},
		{true, "", "127.0.0.1_2379/replacement/record", "<nil>"},
		{false, "", "127.0.0.1_2479/record", "<nil>"},
	} {
		m := machineWith(t, test.files)
		m.Joined = test.joined
		m.Members = strings.Fields(test.members)
		if err := checkFounding(m); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestLostCertificate(t *testing.T) {
	const data = "127.0.0.1_2379/etcd/member/wal/0.wal servers/m/s/journal"
	for _, test := range []struct {
		name, files, record string
		want                error
	}{
		{"only state directories", "servers/m/s/journal", "", errUncertified},
		{"one of two members", data, `{"members": [{}, {}]}`, errUncertified},
		{"the authority is left", data + " ../tls/ca.key", `{"members": [{}]}`, nil},
		{"the only member", data, `{"members": [{}]}`, nil},
	} {
		m := machineWith(t, test.files)
		if test.record != "" {
			writeFile(t, folderOf(m).path("record"), test.record)
		}
		s, err := readState(m)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.next(nil, time.Now()); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", test.name, err, test.want)
		}
	}
}
