package embedded

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/servertest"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Servers can load models that are saved here, and vice versa.
func TestFiles(t *testing.T) {
	for _, path := range goldentest.Glob(t, golden+"/*-default.json") {
		typ := strings.TrimSuffix(filepath.Base(path), "-default.json")
		t.Run(typ, func(t *testing.T) {
			s, ok := service.Lookup(typ)
			if !ok {
				t.Fatal("there is no such service")
			}
			x := goldentest.Read(t, path)
			config, dir := string(x.Config), t.TempDir()
			c, err := Open(Config{Type: s.Type, Text: config, Dir: dir})
			if err != nil {
				t.Fatal(err)
			}
			feed(t, c, s, x)
			// All services have these methods, whatever the type.
			paths, err := c.Classifier("").Save(t.Context(), "a")
			if err != nil || len(paths) != 1 {
				t.Fatalf("saved %v, %v", paths, err)
			}
			if err := c.Classifier("").Load(t.Context(), "a"); err != nil {
				t.Error(err)
			}

			server, err := servertest.Start(s.Type, config, dir, "")
			if err != nil {
				t.Fatal(err)
			}
			name := strings.ReplaceAll(server.Addr, ":", "_") + "_" + s.Type + "_a.jubatus"
			if err := os.Rename(paths["127.0.0.1_0"], filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
			remote := client.Dial(server.Addr)
			if err := remote.Classifier("").Load(t.Context(), "a"); err != nil {
				t.Errorf("the server: %v", err)
			}
			same(t, s, x, c, remote)

			if paths, err = remote.Classifier("").Save(t.Context(), "b"); err != nil {
				t.Fatal(err)
			}
			for _, path := range paths {
				again, err := Open(Config{Type: s.Type, Model: path})
				if err != nil {
					t.Fatal(err)
				}
				same(t, s, x, again, remote)
			}
			remote.Close()
			if err := server.Stop(); err != nil {
				t.Error(err)
			}
		})
	}
}

// feed makes the recorded calls that change a model, up to those that delete
// everything.
func feed(t *testing.T, c *client.Client, s *service.Service, x *goldentest.Transcript) {
	t.Helper()
	call, fed := caller(t, clientOf(c, s.Type)), 0
	for _, r := range x.Calls {
		m, ok := s.Method(r.Method)
		if !ok || m.Role != service.Write || r.HasError {
			continue
		}
		if _, ok := find(clientOf(c, s.Type), r.Method, r.Params); !ok {
			continue
		}
		if _, err := call(r.Method, goldentest.Append(nil, r.Params)); err == nil {
			fed++
		}
	}
	if fed == 0 {
		t.Fatal("nothing was learned")
	}
}

// same compares the answers of two models to the recorded questions.
func same(t *testing.T, s *service.Service, x *goldentest.Transcript, a, b *client.Client) {
	t.Helper()
	first, second := caller(t, clientOf(a, s.Type)), caller(t, clientOf(b, s.Type))
	calls := 0
	for _, r := range x.Calls {
		m, ok := s.Method(r.Method)
		if !ok || m.Role != service.Read || r.Method == "get_status" {
			continue
		}
		if _, ok := find(clientOf(a, s.Type), r.Method, r.Params); !ok {
			continue
		}
		params := goldentest.Append(nil, r.Params)
		want, wantErr := first(r.Method, params)
		got, gotErr := second(r.Method, params)
		if wantErr != nil || gotErr != nil {
			if fmt.Sprint(wantErr) != fmt.Sprint(gotErr) {
				t.Errorf("%s%s: %v, then %v", r.Method, goldentest.Show(r.Params), wantErr, gotErr)
			}
			continue
		}
		if err := goldentest.Compare(value(t, want), value(t, got), goldentest.Set, tolerance); err != nil {
			t.Errorf("%s%s: %v", r.Method, goldentest.Show(r.Params), err)
		}
		calls++
	}
	if calls == 0 {
		t.Fatal("no question was calls")
	}
}

func value(t *testing.T, result []byte) goldentest.Value {
	t.Helper()
	v, err := goldentest.Decode(result)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
