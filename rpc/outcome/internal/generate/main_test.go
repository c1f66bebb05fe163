package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestUpToDate(t *testing.T) {
	for name, want := range map[string][]byte{pythonFile: python(), pageFile: page()} {
		if got, err := os.ReadFile(filepath.Join("..", "..", name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is not up to date (%v); run go generate ./rpc/outcome", name, err)
		}
	}
}
