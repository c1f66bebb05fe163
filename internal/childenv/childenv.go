// Package childenv selects the environment of child processes: an agent's servers, members of the
// coordination service, and writers of checkpoints.
package childenv

import (
	"slices"
	"strings"
)

// Filter returns the entries of an environment that a child process inherits. None of them selects a
// cluster, configures etcd or names a web proxy. The result is never nil, which package exec would
// replace with the whole environment.
func Filter(all []string) []string {
	env := []string{}
	for _, entry := range all {
		name, _, _ := strings.Cut(entry, "=")
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if slices.Contains(names, name) || slices.ContainsFunc(prefixes, hasPrefix) {
			env = append(env, entry)
		}
	}
	return env
}

// names are the inherited variables of the system and of Go's runtime.
var names = []string{
	"PATH", "HOME", "USER", "LOGNAME", "TMPDIR", "TZ", "ZONEINFO", "LANG", "LANGUAGE",
	"SSL_CERT_FILE", "SSL_CERT_DIR",
	"LD_LIBRARY_PATH", "LOCALDOMAIN", "RES_OPTIONS", // for builds with cgo
	"GOMAXPROCS", "GOMEMLIMIT", "GOGC", "GODEBUG", "GOTRACEBACK", "GOCOVERDIR", "GORACE",
}

// prefixes select the variables for directories, the locale, and logins to the coordination service.
var prefixes = []string{"XDG_", "LC_", "JUBATUS_ETCD_", "JUBATUS_ZOOKEEPER_"}
