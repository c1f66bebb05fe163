// Command apifilter copies the report of "apidiff -m -allow-internal" from standard
// input, without the changes of internal packages that other modules cannot notice.
// Its argument is the old API, as "apidiff -m -w" writes it.
//
// By itself, apidiff compares all internal packages or none. But if a public
// signature has a type of an internal package, callers can use its fields and methods.
package main

import (
	"bufio"
	"fmt"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/gcexportdata"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: apifilter OLD_API <REPORT")
	}
	old, err := readAPI(os.Args[1])
	if err != nil {
		log.Fatalf("read %s: %v", os.Args[1], err)
	}
	report, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	for line := range strings.Lines(string(report)) {
		if old.affectedBy(line) {
			fmt.Print(line)
		}
	}
}

// readAPI reads a file with the module's path on the first line, followed by export data.
func readAPI(path string) (*api, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := bufio.NewReader(f)
	module, err := r.ReadString('\n')
	if err != nil {
		return nil, err
	}
	packages, err := gcexportdata.ReadBundle(r, token.NewFileSet(), map[string]*types.Package{})
	if err != nil {
		return nil, err
	}
	return newAPI(strings.TrimSpace(module), packages), nil
}
