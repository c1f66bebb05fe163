// Package folders names, claims and erases the directories that the models of a cluster have on a machine.
package folders

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path/filepath"
)

// States returns the folder with the default directories of a cluster's servers.
func States(base, typ, name string) string {
	return filepath.Join(base, "servers", clusterFolder(typ, name))
}

// longestFolder is the maximum length of a folder's name that spells out the cluster's name.
const longestFolder = 200

// clusterFolder returns the name of the folder for the servers of a cluster. The result is unique and valid,
// whatever characters the cluster's name has.
func clusterFolder(typ, name string) string {
	folder := typ + "_" + url.QueryEscape(name)
	if len(folder) > longestFolder {
		folder = fmt.Sprintf("%s_%x", typ, sha256.Sum256([]byte(name)))
	}
	return folder
}
