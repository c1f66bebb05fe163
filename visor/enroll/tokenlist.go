package enroll

import (
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// tokenList is what the tree or a machine knows about a cluster's tokens.
type tokenList struct {
	generation string            // see cert.GenerationPath; empty in files of release e1f43a6
	lines      map[string]string // the lines of cert.TokensFile, by token name
	removed    map[string]bool   // hashes of removed tokens; only grows
}

// The tokens file stores the generation and the removed hashes in comments with these prefixes.
const (
	generationComment = "# generation "
	removedComment    = "# removed "
)

func newTokenList() tokenList {
	return tokenList{lines: map[string]string{}, removed: map[string]bool{}}
}

// parseTokens reads what text has written. It ignores other lines.
func parseTokens(file []byte) tokenList {
	l := newTokenList()
	for line := range strings.Lines(string(file)) {
		line = strings.TrimSpace(line)
		if generation, ok := strings.CutPrefix(line, generationComment); ok {
			l.generation = generation
		} else if hash, ok := strings.CutPrefix(line, removedComment); ok && coord.ValidName(hash) {
			l.removed[hash] = true
		} else if one, err := token.Parse([]byte(line)); err == nil && len(one) == 1 && coord.ValidName(one[0].Name) {
			l.lines[one[0].Name] = line + "\n"
		}
	}
	return l
}

// tokenHash returns the hash in the line of a token, or nothing.
func tokenHash(line string) string {
	if fields := strings.Fields(line); len(fields) > 2 {
		return fields[2]
	}
	return ""
}

// has reports whether there is a token with a name that was not removed.
func (l tokenList) has(name string) bool {
	return l.lines[name] != "" && !l.removed[tokenHash(l.lines[name])]
}

// valid returns the lines of the tokens that were not removed.
func (l tokenList) valid() (file []byte) {
	for _, name := range slices.Sorted(maps.Keys(l.lines)) {
		if l.has(name) {
			file = append(file, l.lines[name]...)
		}
	}
	return file
}

// text returns the list as the content of the file cert.TokensFile.
func (l tokenList) text() []byte {
	file := l.valid()
	if len(file) > 0 {
		file = append(file, generationComment+l.generation+"\n"...)
	}
	for _, hash := range slices.Sorted(maps.Keys(l.removed)) {
		file = append(file, removedComment+hash+"\n"...)
	}
	return file
}

// merge combines a machine's list with the tree's. A removal always wins. If the tree was restored, a token that only the machine
// has was created after the backup. Otherwise it was removed by release e1f43a6, which does not record removals.
func (l tokenList) merge(tree tokenList) tokenList {
	next := tokenList{tree.generation, maps.Clone(tree.lines), maps.Clone(tree.removed)}
	maps.Copy(next.removed, l.removed)
	maps.DeleteFunc(next.lines, func(_, line string) bool { return next.removed[tokenHash(line)] })
	restored := l.generation != "" && l.generation != tree.generation
	for name, line := range l.lines {
		switch hash := tokenHash(line); {
		case next.removed[hash], tokenHash(next.lines[name]) == hash:
		case !restored:
			next.removed[hash] = true
		case next.lines[name] == "":
			next.lines[name] = line
		}
	}
	return next
}
