// Package python has the Python client, in the folder jubatus. Its services
// are generated from the tables of package rpc/service.
//
// This Go package embeds the client's files for servers. See docs/python.md.
package python

import (
	"archive/zip"
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
)

//go:generate go run ./internal/generate

//go:embed LICENSE pyproject.toml msgpackrpc.py jubatus/*.py jubatus/py.typed jubatus/*/*.py
var files embed.FS

// Zip returns the client in a given version as a zip file. Python imports the
// package jubatus from it when the file's name is in sys.path, and pip installs
// it.
func Zip(version string) ([]byte, error) {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := files.ReadFile(name)
		if err != nil {
			return err
		}
		switch name {
		case "jubatus/version.py":
			text = fmt.Appendf(nil, "__version__ = %q\n", version)
		case "pyproject.toml":
			text = versionLine.ReplaceAllLiteral(text, fmt.Appendf(nil, "version = %q", distribution(version)))
		}
		w, err := z.Create(name)
		if err != nil {
			return err
		}
		_, err = w.Write(text)
		return err
	})
	if err == nil {
		err = z.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("zip the Python client: %w", err)
	}
	return b.Bytes(), nil
}

var (
	versionLine = regexp.MustCompile(`(?m)^version = .*`)
	release     = regexp.MustCompile(`^v?(\d+(?:\.\d+)*)`)
	separator   = regexp.MustCompile(`[^0-9A-Za-z]+`)
)

// distribution returns a version that pip accepts: the numbers at the beginning,
// and anything after them as a local version.
func distribution(version string) string {
	numbers, rest := "0", version
	if m := release.FindStringSubmatch(version); m != nil {
		numbers, rest = m[1], version[len(m[0]):]
	}
	if local := strings.Trim(separator.ReplaceAllString(rest, "."), "."); local != "" {
		return numbers + "+" + local
	}
	return numbers
}
