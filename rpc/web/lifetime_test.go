package web

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// closedSite is a closed server on a simulated network, and one client with the role admin.
type closedSite struct {
	*testing.T
	addr   string
	node   *cert.Folder
	client *tls.Config
	secret string // empty if the client has a certificate
}

// credentialLife is when the client's certificate or token expires, if it does.
const credentialLife = 5 * time.Second

func newClosedSite(t *testing.T, certificate bool, life time.Duration) *closedSite {
	authority, dir := certtest.New(t), t.TempDir()
	x := &closedSite{T: t, node: authority.Node(t, "server")}
	x.must(authority.WriteFolder(dir, cert.Subject{Caller: cert.Caller{Name: "client", Role: "admin"}}, life))
	own, err := cert.OpenClient(dir)
	x.must(err)
	x.client = own.Client()

	if !certificate {
		x.client.GetClientCertificate = nil
		var file []byte
		file, x.secret, err = token.Add(nil, token.Token{Name: "client", Role: role.Admin, Expires: time.Now().Add(life)})
		x.must(err)
		x.write(cert.TokensFile, string(file))
	}
	x.serve()
	return x
}

func (x *closedSite) serve() {
	table, _ := service.Lookup("classifier")
	s := rpc.NewServer(rpc.Options{Access: &access.Policy{Settings: access.Settings{Certs: x.node}, Role: table.RoleOf}})
	s.Handle("train", returns("\x01"))
	l := nettest.Listen(x.T, 9199)
	x.addr = l.Addr().String()

	overview := cluster.New(s, cluster.Options{Kind: activity.Server, Addr: l.Addr().String, Cluster: activity.Cluster{Type: table.Type}})
	overview.Start()
	Attach(s, Options{Settings: Settings{Profiles: true}, Service: table, Overview: overview})
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	x.Cleanup(func() {
		s.Close()
		overview.Close()
		<-served
	})
}

func (x *closedSite) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

func (x *closedSite) write(name, text string) {
	x.must(os.WriteFile(filepath.Join(x.node.Dir(), name), []byte(text), 0o600))
}

// begin sends the head of an HTTP request.
func (x *closedSite) begin(request string, headers ...string) *tls.Conn {
	plain, err := nettest.Dialer(x.T)(x.Context(), x.addr)
	x.must(err)
	conn := tls.Client(plain, x.client)
	x.Cleanup(func() { conn.Close() })

	if x.secret != "" {
		headers = append(headers, "Authorization: Bearer "+x.secret)
	}
	_, err = fmt.Fprintf(conn, "%s HTTP/1.1\r\n%s\r\n\r\n", request, strings.Join(append(headers, "Host: localhost"), "\r\n"))
	x.must(err)
	return conn
}

// response returns the body of a response with the status 200, and otherwise an empty one.
func response(conn *tls.Conn) *bufio.Reader {
	r, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || r.StatusCode != http.StatusOK {
		return bufio.NewReader(strings.NewReader(""))
	}
	return bufio.NewReader(r.Body)
}

const oneExample = `["a", {"x": 1}]`

// longRequests begin a request, and return a function that reports whether it still succeeds nine seconds later.
var longRequests = map[string]func(x *closedSite) (succeeds func() bool){
	"an RPC connection": func(x *closedSite) func() bool {
		plain, err := nettest.Dialer(x.T)(x.Context(), x.addr)
		x.must(err)
		conn := tls.Client(plain, x.client)
		x.Cleanup(func() { conn.Close() })
		call := func(method, argument string) bool {
			request := mpack.AppendRaw([]byte{0x94, 0, 1}, method)
			_, err := conn.Write(mpack.AppendRaw(append(request, 0x91), argument))
			answer := make([]byte, 5)
			_, failed := io.ReadFull(conn, answer)
			return err == nil && failed == nil && answer[3] == 0xc0
		}

		if x.secret != "" && !call("authenticate", x.secret) || !call("train", "") {
			x.Fatal("the first call fails")
		}
		return func() bool { return call("train", "") }
	},
	"a stream of NDJSON": func(x *closedSite) func() bool {
		conn := x.begin("POST /v1/train", "Content-Type: application/x-ndjson", "Transfer-Encoding: chunked")
		send := func() { fmt.Fprintf(conn, "%x\r\n%s\n\r\n", len(oneExample)+1, oneExample) }
		send()
		answers := response(conn)
		if line, _ := answers.ReadString('\n'); line != "1\n" {
			x.Fatalf("the first answer is %q", line)
		}

		return func() bool {
			send()
			line, _ := answers.ReadString('\n')
			if line != "1\n" && x.secret != "" && !strings.Contains(line, "have not been executed") {
				x.Errorf("the stream ends with %q", line)
			}
			return line == "1\n"
		}
	},
	"a slow upload": func(x *closedSite) func() bool {
		conn := x.begin("POST /v1/train", fmt.Sprint("Content-Length: ", len(oneExample)))
		return func() bool {
			fmt.Fprint(conn, oneExample)
			line, _ := response(conn).ReadString('\n')
			return line == "1\n"
		}
	},
	"the events of a page": func(x *closedSite) func() bool {
		events := response(x.begin("GET /cluster", "Accept: text/event-stream"))
		return func() bool {
			for began := time.Now(); time.Now().Equal(began); { // earlier events are already there
				if _, err := events.ReadString('\n'); err != nil {
					return false
				}
			}
			return true
		}
	},
	"a profile": func(x *closedSite) func() bool {
		conn := x.begin("GET /debug/pprof/goroutine?seconds=60")
		return func() bool {
			_, err := response(conn).ReadByte()
			return err == nil
		}
	},
}

func TestAccessEndsForLongRequests(t *testing.T) {
	endings := []struct {
		name        string
		certificate bool
		life        time.Duration
		file, text  string // that is written meanwhile
		ends        bool
	}{
		{"a valid token", false, time.Hour, cert.RevokedFile, "other", false},
		{"a removed token", false, time.Hour, cert.TokensFile, "", true},
		{"an expired token", false, credentialLife, cert.RevokedFile, "other", true},
		{"a valid certificate", true, time.Hour, cert.RevokedFile, "other", false},
		{"a revoked certificate", true, time.Hour, cert.RevokedFile, "client", true},
		{"an expired certificate", true, credentialLife, cert.RevokedFile, "other", true},
	}
	for request, begin := range longRequests {
		for _, ending := range endings {
			t.Run(request+"/"+ending.name, func(t *testing.T) {
				nettest.Simulate(t, func(t *testing.T) {
					x := newClosedSite(t, ending.certificate, ending.life)
					succeeds := begin(x)
					time.Sleep(credentialLife)
					x.write(ending.file, ending.text)
					time.Sleep(4 * time.Second)

					if got := succeeds(); got == ending.ends {
						t.Errorf("it succeeds: %t", got)
					}
				})
			})
		}
	}
}
