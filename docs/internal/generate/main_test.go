package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestUpToDate(t *testing.T) {
	got, err := os.ReadFile(filepath.Join("..", "..", pageName))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, generate()) {
		t.Errorf("docs/%s is not up to date: run go generate ./docs", pageName)
	}
}
