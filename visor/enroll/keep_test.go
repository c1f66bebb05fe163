package enroll

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// The machine has slept past the end of its certificate.
func TestExpiredCertificateIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(t)
		time.Sleep(2 * o.Lifetime)
		go o.renewInTime(t.Context(), o.c)
		time.Sleep(time.Minute)
		if err := cert.CheckTime(o.Certs.Certificate(), time.Now()); err != nil {
			t.Errorf("the certificate %v", err)
		}
	})
}

func TestCertificateFromTheFutureIsRefused(t *testing.T) {
	var dir string
	var future []byte
	outer := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		dir = filepath.Join(outer, "tls")
		err := Found(dir, "10.0.0.1", 24*time.Hour)
		if err == nil {
			err = os.CopyFS(dir+"-ahead", os.DirFS(dir))
		}
		time.Sleep(9 * time.Hour)
		if err == nil {
			err = Reissue(dir+"-ahead", "10.0.0.1", 24*time.Hour)
		}
		if err == nil {
			future, err = os.ReadFile(filepath.Join(dir+"-ahead", cert.CertFile))
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	synctest.Test(t, func(t *testing.T) { // whose clock begins at the same time
		if err := install(dir, future); err == nil || !strings.Contains(err.Error(), "clock") {
			t.Errorf("nine hours early: %v", err)
		}
		if own, err := cert.Read(filepath.Join(dir, cert.CertFile)); err != nil || cert.CheckTime(own, time.Now()) != nil {
			t.Errorf("the valid certificate is gone: %v", err)
		}
		time.Sleep(9 * time.Hour)
		if install(dir, future) != nil {
			t.Error("it is refused in its time, too")
		}
	})
}
