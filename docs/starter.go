// Package docs is the documentation. It contains the example configurations, of
// which "jubatus config" prints some, and a small table to try things with.
//
// The documents are meant for users. The Go package is an implementation detail of Jubatus.
package docs

import (
	"embed"
	"path"
	"strings"
)

//go:generate go run ./internal/generate

//go:embed examples/*/*.json
var files embed.FS

// Iris contains R. A. Fisher's data of 1936: lengths and widths of sepals and
// petals in centimeters, and the species, after a line with the names of the
// columns. It is in the public domain.
//
//go:embed iris.csv
var Iris []byte

// starters are the methods to start with, by type.
var starters = map[string]string{
	"anomaly":          "tails",
	"bandit":           "adaptive",
	"burst":            "baseline",
	"classifier":       "adaptive",
	"clustering":       "adaptive",
	"graph":            "exact",
	"nearest_neighbor": "euclid",
	"recommender":      "items",
	"regression":       "adaptive",
	"stat":             "keys",
	"weight":           "auto",
}

// Starter returns the configuration to start with for a type of server, or false
// if there is no such type.
func Starter(typ string) (text []byte, ok bool) {
	method, ok := starters[typ]
	if !ok {
		return nil, false
	}
	text, err := files.ReadFile("examples/" + typ + "/" + method + ".json")
	return text, err == nil
}

// Examples returns all example configurations for a type of server by their names,
// such as "arow".
func Examples(typ string) (map[string][]byte, error) {
	folder := "examples/" + typ
	entries, err := files.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	all := make(map[string][]byte, len(entries))
	for _, e := range entries {
		if all[strings.TrimSuffix(e.Name(), path.Ext(e.Name()))], err = files.ReadFile(folder + "/" + e.Name()); err != nil {
			return nil, err
		}
	}
	return all, nil
}
