package programs

import (
	"errors"
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestCertificateIsReplacedWithoutConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		authority, err := cert.NewAuthority()
		if err != nil {
			t.Fatal(err)
		}
		_, key, err := authority.PEM()
		node := cert.Subject{Caller: cert.Caller{Name: "a", Role: cert.Node}}
		err = errors.Join(err, authority.WriteFolder(dir, node, time.Minute), files.Replace(filepath.Join(dir, cert.AuthorityKeyFile), key))
		if err != nil {
			t.Fatal(err)
		}
		certs, err := cert.Open(dir)
		if err != nil {
			t.Fatal(err)
		}

		first := certs.Certificate()
		go keepValid(t.Context(), certs, "10.0.0.1", time.Hour, slog.New(slog.DiscardHandler))
		time.Sleep(time.Minute / 2)
		if !certs.Certificate().Equal(first) {
			t.Error("a valid certificate was replaced")
		}
		time.Sleep(time.Minute)
		if err := cert.CheckTime(certs.Certificate(), time.Now()); err != nil {
			t.Errorf("the certificate %v", err)
		}
	})
}
