package visor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConfine(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	at := func(path string) string { return filepath.Join(root, path) }
	for _, dir := range []string{"allowed/sub", "allowed-not", "other"} {
		if err := os.MkdirAll(at(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{"allowed/out": at("other"), "in": at("allowed/sub")} {
		if err := os.Symlink(target, at(link)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(at("allowed"))
	for path, want := range map[string]string{ // "" if it is refused
		at("allowed"):           at("allowed"),
		at("allowed/sub"):       at("allowed/sub"),
		at("in"):                at("allowed/sub"),
		"sub":                   at("allowed/sub"),
		root + "/allowed/../in": at("allowed/sub"),
		at("allowed-not"):       "",
		at("allowed/out"):       "",
		root + "/allowed/../":   "",
		"..":                    "",
		"/":                     "",
		"/dev/zero":             "",
		at("allowed/none"):      "",
		"--daemon":              "",
	} {
		for option, field := range map[string]func(*StartOptions) *string{
			"-d": func(o *StartOptions) *string { return &o.DataDir },
			"-l": func(o *StartOptions) *string { return &o.LogDir },
			"-g": func(o *StartOptions) *string { return &o.LogConfig },
		} {
			o := DefaultStartOptions()
			*field(&o) = path
			err := o.confinePaths([]string{at("allowed")})
			if want == "" && (err == nil || !strings.HasPrefix(err.Error(), option+": ")) {
				t.Errorf("%s %s: %v", option, path, err)
			}
			if want != "" && (err != nil || *field(&o) != want) {
				t.Errorf("%s %s: %s, %v; want %s", option, path, *field(&o), err, want)
			}
		}
	}
	o := DefaultStartOptions()
	if err := o.confinePaths(nil); err != nil || o != DefaultStartOptions() {
		t.Errorf("the defaults: %+v, %v", o, err)
	}
}
