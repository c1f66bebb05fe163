package files_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// What root writes for a service belongs to the service's user.
func TestOwner(t *testing.T) {
	const user = 65532
	top := t.TempDir()
	in := func(path string) string { return filepath.Join(top, path) }
	err := errors.Join(os.Mkdir(in("service"), 0o700), os.Mkdir(in("public"), 0o700), os.Chmod(in("public"), 0o777),
		os.WriteFile(in("tokens"), nil, 0o600), os.WriteFile(in("public/planted"), nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"service", "tokens", "public/planted"} {
		if err := os.Chown(in(path), user, user); err != nil {
			need.Missing(t, "needs root: "+err.Error())
		}
	}
	err = errors.Join(files.MkdirAll(in("service/a/b")), os.MkdirAll(in("copy/sub"), 0o700), os.WriteFile(in("copy/sub/file"), nil, 0o600),
		files.Replace(in("other"), nil), os.Symlink(in("other"), in("copy/link")), files.Give(in("copy"), top, in("service")))
	for _, path := range []string{"service/a/b/file", "tokens", "public/planted"} {
		err = errors.Join(err, files.Replace(in(path), nil))
	}
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{
		"service/a": user, "service/a/b/file": user, "tokens": user, "copy": user, "copy/sub/file": user, "other": 0, "public/planted": 0,
	} {
		if got, _ := files.OwnerOf(in(path)); got != (files.Owner{UID: want, GID: want}) {
			t.Errorf("%s belongs to %v", path, got)
		}
	}
}
