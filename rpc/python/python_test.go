package python

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"testing"

	"github.com/jubatus/jubatus-go/internal/version"
)

func TestZip(t *testing.T) {
	b, err := Zip("v1.2.3-rc1")
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"jubatus/__init__.py":          "import",
		"jubatus/classifier/client.py": "class Classifier(",
		"jubatus/version.py":           `__version__ = "v1.2.3-rc1"`,
		"pyproject.toml":               `version = "1.2.3+rc1"`,
		"msgpackrpc.py":                "Address",
	} {
		f, err := archive.Open(name)
		if err != nil {
			t.Error(err)
			continue
		}
		text, err := io.ReadAll(f)
		if err != nil || !bytes.Contains(text, []byte(want)) {
			t.Errorf("%s does not contain %s: %v\n%s", name, want, err, text)
		}
	}
}

func TestDistribution(t *testing.T) {
	for version, want := range map[string]string{
		"1.1.1":                     "1.1.1",
		"v0.9.0":                    "0.9.0",
		"1.0-rc.1":                  "1.0+rc.1",
		"v0.0.0-20260102-abc+dirty": "0.0.0+20260102.abc.dirty",
		"(devel)":                   "0+devel",
		"":                          "0",
		"2.0.":                      "2.0",
	} {
		if got := distribution(version); got != want {
			t.Errorf("%q is %q to pip, want %q", version, got, want)
		}
	}
}

// A package that pip builds from the repository has the version of the program.
func TestVersionInTheRepository(t *testing.T) {
	for name, line := range map[string]string{"pyproject.toml": `version = "`, "jubatus/version.py": `__version__ = "`} {
		if text, err := files.ReadFile(name); err != nil || !bytes.Contains(text, []byte(line+version.Program+`"`)) {
			t.Errorf("%s lacks the version %s: %v", name, version.Program, err)
		}
	}
}

// pip and go:embed only see this folder, so it has a copy of the license.
func TestLicense(t *testing.T) {
	want, err := os.ReadFile("../../LICENSE")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := files.ReadFile("LICENSE"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("LICENSE differs from that of the repository: %v", err)
	}
}
