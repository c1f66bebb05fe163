// Package outcometest records, in errors.tsv, how each consumer of errors treats every known one.
package outcometest

import (
	"context"
	"crypto/tls"
	_ "embed"
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// recorded has a column for each consumer. The last one has an error's text on the wire, or a key of withoutText.
//
//go:embed errors.tsv
var recorded string

// Check compares a consumer's treatment of each error with its column.
func Check(t *testing.T, consumer string, treat func(error) string) {
	t.Helper()
	header, rows := table()
	column := slices.Index(header, consumer)
	if column < 0 {
		t.Fatalf("there is no column %q", consumer)
	}
	for i, err := range Errors() {
		row := rows[i]
		if got := treat(err); got != row[column] {
			t.Errorf("errors.tsv:%d: %s has %q, want %q: %s", i+2, consumer, got, row[column], row[len(row)-1])
		}
	}
}

// Errors returns all errors as an rpc.Client would, in the order in which Check passes them.
func Errors() []error {
	var all []error
	others := withoutText()
	_, rows := table()
	for _, row := range rows {
		text := row[len(row)-1]
		err, ok := others[text]
		if !ok {
			err = &rpc.RemoteError{Object: mpack.AppendRaw(nil, text)}
		}
		all = append(all, err)
	}
	return all
}

func table() (header []string, rows [][]string) {
	for line := range strings.Lines(recorded) {
		rows = append(rows, strings.Split(strings.TrimRight(line, "\r\n"), "\t"))
	}
	return rows[0], rows[1:]
}

// withoutText returns the errors that are not texts from a server.
func withoutText() map[string]error {
	return map[string]error{
		"(code 1)":    &rpc.RemoteError{Object: mpack.AppendUint(nil, 1)},
		"(code 2)":    &rpc.RemoteError{Object: mpack.AppendUint(nil, 2)},
		"(refused)":   failToConnect(syscall.ECONNREFUSED),
		"(untrusted)": failToConnect(&tls.CertificateVerificationError{Err: errors.New("unknown authority")}),
		"(timeout)":   &rpc.CallError{Kind: rpc.ErrTimeout},
		"(closed)":    &rpc.CallError{Kind: rpc.ErrClosed},
		"(reset)":     &rpc.CallError{Kind: &rpc.SystemError{Errno: syscall.ECONNRESET}},
		"(canceled)":  &rpc.CallError{Kind: context.Canceled},
		"(local)":     errors.New("connection closed.csv: no such file"),
	}
}

// failToConnect returns the error of a call whose connection cannot be made.
func failToConnect(cause error) error {
	c := rpc.NewClient("", rpc.ClientOptions{Dial: func(context.Context, string) (net.Conn, error) { return nil, cause }})
	defer c.Close()
	_, err := c.CallArgs(context.Background(), "train")
	return err
}
