package sock

import (
	"io"
	"net"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// The end of a connection is noticed, with and without TLS, although bytes that
// arrived before have not been read. They can still be read.
func TestEnded(t *testing.T) {
	plain := func(t *testing.T) (client, server net.Conn) { return pair(t) }
	encrypted := func(t *testing.T) (client, server net.Conn) { return tlsPair(t, false) }
	for name, connect := range map[string]func(t *testing.T) (client, server net.Conn){"TCP": plain, "TLS": encrypted} {
		t.Run(name, func(t *testing.T) {
			client, server := connect(t)
			if _, err := client.Write([]byte("request")); err != nil {
				t.Fatal(err)
			}
			if Ended(server) {
				t.Error("an open connection has ended")
			}
			if err := client.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
				t.Fatal(err)
			}
			if name == "TLS" {
				client.Close()
			}
			poll.Until(t, "the end is noticed", func() bool { return Ended(server) })
			if got, err := io.ReadAll(server); string(got) != "request" || err != nil {
				t.Errorf("read %q, %v", got, err)
			}
		})
	}
}
