package zookeeper

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// probeLimit is the time for finding out why one server gives no session.
const probeLimit = 2 * time.Second

// maxStatus limits the length of a server's status.
const maxStatus = 4096

// diagnose returns why there is no connection, for each address of the ensemble. Servers refuse a
// session by closing the connection, whatever the reason, so it asks them for their status.
func (d *dialer) diagnose(ctx context.Context) string {
	var (
		probes sync.WaitGroup
		mu     sync.Mutex
		causes []string
	)
	report := func(server, cause string) {
		mu.Lock()
		defer mu.Unlock()
		causes = append(causes, server+": "+cause)
	}
	for _, server := range d.hosts.servers {
		probes.Go(func() {
			addresses, err := d.hosts.resolve(ctx, server)
			if err != nil {
				report(server, "cannot resolve the name: "+err.Error())
			}
			for _, address := range addresses {
				probes.Go(func() {
					ctx, cancel := context.WithTimeout(ctx, probeLimit)
					defer cancel()
					report(address, probe(ctx, address, forServer(d.tls, server)))
				})
			}
		})
	}
	probes.Wait()
	slices.Sort(causes)
	return strings.Join(causes, "; ")
}

// probe returns why the server at an address gives no session. config is nil for a client without TLS.
func probe(ctx context.Context, address string, config *tls.Config) string {
	status, err := askStatus(ctx, address, config)
	if cause := explainStatus(status); cause != "" {
		return cause
	}
	accepted := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) // accepted, then closed during the dial
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" && !accepted {
		return failed.Err.Error()
	}
	switch {
	case ctx.Err() != nil:
		return "the server accepts connections, but does not answer"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Sprintf("the server's certificate is not trusted (JUBATUS_ZOOKEEPER_CA): %v", err)
	case config == nil && speaksTLS(ctx, address):
		return "the port requires TLS: set JUBATUS_ZOOKEEPER_CA or JUBATUS_ZOOKEEPER_TLS"
	case status != "":
		return errNotZooKeeper.Error()
	case config != nil && speaksTLS(ctx, address):
		cause := "the TLS connection fails, probably because the client certificate (JUBATUS_ZOOKEEPER_CERT) is missing or not accepted"
		if err != nil {
			cause += ": " + err.Error()
		}
		return cause
	case config != nil && speaksPlain(ctx, address):
		return "the port does not use TLS: connect to the server's secureClientPort"
	}
	return "the server closes connections at once, as it does if this machine has too many (maxClientCnxns)"
}

// explainStatus returns why a server with this status gives no session, or "" if the text is not ZooKeeper's.
func explainStatus(status string) string {
	switch {
	case strings.Contains(status, "not currently serving"):
		return "the server has no quorum: a majority of the ensemble must run and elect a leader"
	case strings.Contains(status, "Mode: read-only"):
		return "the server is read-only, because it has no quorum"
	case strings.Contains(status, "Mode: "):
		return "the server runs, but gave no session in time: it has just started, is overloaded, or has lost its data"
	}
	return ""
}

// askStatus returns the answer to "srvr", the one four-letter command that servers allow by default.
func askStatus(ctx context.Context, address string, config *tls.Config) (string, error) {
	conn, err := connect(ctx, address, probeLimit, config)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if _, err := io.WriteString(conn, "srvr\n"); err != nil { // a TLS port waits for five bytes
		return "", err
	}
	status, err := io.ReadAll(io.LimitReader(conn, maxStatus))
	return string(status), err
}

// speaksPlain reports whether a server answers without TLS.
func speaksPlain(ctx context.Context, address string) bool {
	status, _ := askStatus(ctx, address, nil) // any answer suffices
	return status != ""
}

// speaksTLS reports whether a server answers a TLS handshake with a certificate, trusted or not, or with an alert.
func speaksTLS(ctx context.Context, address string) bool {
	conn, err := connect(ctx, address, probeLimit, forServer(&tls.Config{}, address))
	if err == nil {
		conn.Close()
		return true
	}
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "remote error" || errors.As(err, new(*tls.CertificateVerificationError))
}

// timeoutError is the diagnosis of an ensemble that gave no session in time.
type timeoutError string

func (e timeoutError) Error() string { return string(e) }
func (timeoutError) Unwrap() error   { return context.DeadlineExceeded }
