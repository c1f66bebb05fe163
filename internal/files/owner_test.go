package files_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/files"
)

// user is the id of a service's user and group.
const user = 65532

// What root writes for a service belongs to the service's user.
func TestOwner(t *testing.T) {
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
	log, appended := files.Append(in("service/log"), 0o600)
	if err := errors.Join(err, appended, log.Close(), os.Chown(in("public"), user, user)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{
		"service/a": user, "service/a/b/file": user, "tokens": user, "copy": user, "copy/sub/file": user, "other": 0, "public/planted": 0,
		"service/log": user, "public": 0,
	} {
		if got, _ := files.OwnerOf(in(path)); got != (files.Owner{UID: want, GID: want}) {
			t.Errorf("%s belongs to %v", path, got)
		}
	}
}

// Only root gives files away. For other users, paths have no owner to inherit, and Give succeeds without a change.
func TestOtherUsersKeepTheirFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Chmod(".", 0o700); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 {
		actAsUser(t)
	}

	if owner, ok := files.OwnerOf("."); ok {
		t.Errorf("new files would be given to %v", owner)
	}
	if err := files.Give(".", "."); err != nil {
		t.Error(err)
	}
}

// actAsUser gives the current directory to user, and drops the rights of root until the test ends.
func actAsUser(t *testing.T) {
	if err := os.Chown(".", user, user); err != nil {
		need.Missing(t, "needs the right to change owners: "+err.Error())
	}
	if err := syscall.Seteuid(user); err != nil {
		need.Missing(t, "needs the right to change the user: "+err.Error())
	}

	t.Cleanup(func() {
		if err := syscall.Seteuid(0); err != nil {
			t.Error(err)
		}
	})
}
