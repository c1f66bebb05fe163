package compat

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

const (
	extension = ".tar.zst"
	checksums = "testdata/SHA256SUMS"
)

func TestFixturesAreUnchanged(t *testing.T) {
	t.Parallel()
	var got []string
	for _, path := range glob(t, "testdata", "*", "*"+extension) {
		got = append(got, checksumLine(t, path))
	}
	want := entries(string(readFile(t, checksums)))
	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("fixtures must never change; restore them from git (-%s +files):\n%s", checksums, diff)
	}
}

// A fixture must not be replaced or deleted together with its checksum, either.
func TestChecksumsAreUnchanged(t *testing.T) {
	t.Parallel()
	const path = "integration/compat/" + checksums
	commit := resolve(t, latest.commit)
	later, err := git("log", "--format=%H", commit+"..HEAD", "--", path)
	check(t, err)

	present := entries(string(readFile(t, checksums)))
	for _, commit := range append(strings.Fields(string(later)), commit) {
		earlier, err := git("show", commit+":"+path)
		check(t, err)
		for _, line := range entries(string(earlier)) {
			if strings.HasSuffix(line, extension) && !slices.Contains(present, line) {
				t.Errorf("%s has lost a line of commit %.8s: %s", checksums, commit, line)
			}
		}
	}
}

// entries returns the lines of a list, without comments and empty lines.
func entries(list string) []string {
	return slices.DeleteFunc(strings.Split(list, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

func checksumLine(t testing.TB, path string) string {
	return fmt.Sprintf("%x  %s", sha256.Sum256(readFile(t, path)), strings.TrimPrefix(path, "testdata/"))
}

// eachFormat runs a parallel subtest for each format or edition that has the named fixture, with a
// directory that holds a copy of its files.
func eachFormat(t *testing.T, fixture string, test func(t *testing.T, dir string)) {
	eachArchive(t, "*/"+fixture, test)
}

// clusterFixtures need a coordination service or many processes, and take seconds for each format. A plain go test
// opens only their latest format, so that it does not get slower with each release. CI opens all.
var clusterFixtures = []string{"backup", "cluster", "coordination", "members", "promoted", "up", "wanted"}

// eachArchive is eachFormat for the archives that match a pattern.
func eachArchive(t *testing.T, pattern string, test func(t *testing.T, dir string)) {
	need.NoRace(t, "it compares answers, with one call at a time")
	t.Parallel()
	paths := glob(t, "testdata", pattern+extension)
	for _, path := range paths {
		t.Run(filepath.Base(filepath.Dir(path)), func(t *testing.T) {
			if path != slices.Max(paths) && slices.Contains(clusterFixtures, filepath.Base(pattern)) {
				need.CI(t)
			}
			t.Parallel()
			r, err := zstd.NewReader(bytes.NewReader(readFile(t, path)))
			check(t, err)
			defer r.Close()
			test(t, untar(t, r))
		})
	}
}

// eachCase runs a subtest for each directory ENGINE/NAME in dir.
func eachCase(t *testing.T, dir string, test func(t *testing.T, engine, dir string)) {
	runCases(t, glob(t, dir, "*", "*"), test)
}

// sampleCases is eachCase for slow tests. A plain go test runs only two cases of each engine.
func sampleCases(t *testing.T, dir string, test func(t *testing.T, engine, dir string)) {
	runCases(t, goldentest.Sample(t, filepath.Join(dir, "*", "*")), test)
}

func runCases(t *testing.T, paths []string, test func(t *testing.T, engine, dir string)) {
	for _, path := range paths {
		engine := filepath.Base(filepath.Dir(path))
		t.Run(engine+"/"+filepath.Base(path), func(t *testing.T) { test(t, engine, path) })
	}
}

// untar extracts the regular files of an archive into a temporary directory.
func untar(t testing.TB, r io.Reader) string {
	t.Helper()
	dir := t.TempDir()
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return dir
		}
		check(t, err)
		if h.Typeflag != tar.TypeReg {
			continue
		}
		content := make([]byte, h.Size)
		_, err = io.ReadFull(archive, content)
		check(t, err)
		// etcd preallocates its log: 64 MB, nearly all zeros.
		check(t, os.Truncate(writeFile(t, bytes.TrimRight(content, "\x00"), dir, h.Name), h.Size))
	}
}

// copyDir returns a temporary copy of a directory.
func copyDir(t testing.TB, dir string) string {
	t.Helper()
	return untar(t, bytes.NewReader(tarOf(t, dir)))
}

// tarOf returns an archive of the regular files in dir, without owners and times.
func tarOf(t testing.TB, dir string) []byte {
	t.Helper()
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	for _, name := range filesIn(t, dir) {
		content := readFile(t, dir, name)
		check(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}))
		_, err := archive.Write(content)
		check(t, err)
	}
	check(t, archive.Close())
	return b.Bytes()
}

// filesIn returns the relative paths of all regular files below dir.
func filesIn(t testing.TB, dir string) (names []string) {
	t.Helper()
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// The processes that wrote fixtures had these ports and this directory. Tests replace them.
const (
	storedSlot   = 6310
	storedAgent  = 6400 // its servers have the next ports
	storedServer = 6500 // the first of those without an agent
	storedHome   = "/tmp/jubatus-fixture"

	gatewayOffset = 19 // from the agent's port
)

// portMap maps ports in a fixture to free ones.
type portMap map[int]int

var number = regexp.MustCompile(`\d+`)

func (m portMap) replace(text string) string {
	return number.ReplaceAllStringFunc(text, func(digits string) string {
		if old, _ := strconv.Atoi(digits); m[old] != 0 {
			return strconv.Itoa(m[old])
		}
		return digits
	})
}

// rename replaces the ports in the names of all files and directories below dir.
func (m portMap) rename(t testing.TB, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	check(t, err)
	for _, e := range entries {
		from, to := filepath.Join(dir, e.Name()), filepath.Join(dir, m.replace(e.Name()))
		if e.IsDir() {
			m.rename(t, from)
		}
		if strings.Contains(e.Name(), host) && from != to {
			check(t, os.Rename(from, to))
		}
	}
}
