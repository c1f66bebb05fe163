// Package token has the tokens by which callers without a certificate get a role.
//
// A token is a random text that begins with "jbt_", so that scanners for leaked
// secrets can find it. The file in a certificate folder has a line for each token:
//
//	NAME ROLE HASH [EXPIRY]
//
// HASH is the token's SHA-256 in hexadecimal, from which the token cannot be
// computed. EXPIRY is a time such as 2026-12-24T00:00:00Z. Lines that begin with #
// are comments, except for those of tokens that are valid only for some models:
//
//	#only:NAME ROLE HASH MODEL,... [EXPIRY]
//
// Release 272f884 and earlier ones take these for comments, so they refuse the tokens.
// For the same effect, the line of a token with the role query has the further prefix "#query:".
// Release 1.5.0 would reject the whole file because of a role that it does not know.
//
// The functions change the content of the file in memory, because it may be stored
// elsewhere, too.
package token

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/jubatus/jubatus-go/rpc/access/role"
)

const (
	prefix    = "jbt_"
	only      = "#only:"
	queryMark = "#query:"
)

// Token describes a token.
type Token struct {
	Name    string
	Role    role.Role // Query, Read, Write or Admin
	Expires time.Time // zero: never
	Models  Models
	hash    [sha256.Size]byte
}

// Expired reports whether the token is no longer valid.
func (t Token) Expired(now time.Time) bool { return !t.Expires.IsZero() && !now.Before(t.Expires) }

// Parse returns the tokens in a file.
func Parse(file []byte) ([]Token, error) {
	var all []Token
	number := 0
	for line := range bytes.Lines(file) {
		number++
		fields := words(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") && !strings.HasPrefix(fields[0], only) {
			continue
		}
		t, err := parse(fields)
		if err != nil {
			return nil, fmt.Errorf("line %d of the tokens: %w", number, err)
		}
		all = append(all, t)
	}
	return all, nil
}

// words splits a line of the file, without the mark of the role query. Comments that only begin like that mark stay comments.
func words(line []byte) []string {
	fields := strings.Fields(string(line))
	if len(fields) > 1 && fields[1] == role.Query.String() {
		fields[0] = strings.TrimPrefix(fields[0], queryMark)
	}
	return fields
}

func parse(fields []string) (Token, error) {
	var models Models
	name, limited := strings.CutPrefix(fields[0], only)
	if limited {
		if len(fields) < 4 {
			return Token{}, fmt.Errorf("%.40q has no list of models", name)
		}
		models = Models(fields[3])
		fields = slices.Concat(fields[:3], fields[4:])
	}
	if len(fields) != 3 && len(fields) != 4 {
		return Token{}, fmt.Errorf("%d words instead of a name, a role, a hash and maybe an expiry", len(fields))
	}
	t := Token{Name: name, Role: role.Parse(fields[1]), Models: models}
	if !t.Role.ForClients() {
		return Token{}, fmt.Errorf("the role %.20q is not %s", fields[1], role.OfClients)
	}
	if n, err := hex.Decode(t.hash[:], []byte(fields[2][:min(len(fields[2]), 2*sha256.Size)])); err != nil || n != sha256.Size || len(fields[2]) != 2*sha256.Size {
		return Token{}, fmt.Errorf("the hash of %.40q is not a SHA-256 in hexadecimal", t.Name)
	}
	if len(fields) == 4 {
		var err error
		if t.Expires, err = time.Parse(time.RFC3339, fields[3]); err != nil {
			return Token{}, fmt.Errorf("the expiry of %.40q: %w", t.Name, err)
		}
	}
	return t, nil
}

// Add creates a token with a name, a role, an expiry and models. It returns the new content of
// the file, and the token itself, which is stored nowhere.
func Add(file []byte, t Token) (changed []byte, secret string, err error) {
	if t.Name == "" || len(t.Name) > 100 || t.Name[0] == '#' || strings.ContainsFunc(t.Name, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }) {
		return nil, "", fmt.Errorf("%.100q cannot be the name of a token: it must be a short word", t.Name)
	}
	if !t.Role.ForClients() {
		return nil, "", fmt.Errorf("a token cannot have the role %s, only %s", t.Role, role.OfClients)
	}
	all, err := Parse(file)
	if err != nil {
		return nil, "", err
	}
	for _, other := range all {
		if other.Name == t.Name {
			return nil, "", fmt.Errorf("there is already a token %q", t.Name)
		}
	}
	secret = prefix + rand.Text()
	hash := sha256.Sum256([]byte(secret))
	changed = bytes.Clone(file)
	if len(changed) > 0 && changed[len(changed)-1] != '\n' {
		changed = append(changed, '\n')
	}
	if t.Role == role.Query {
		changed = append(changed, queryMark...)
	}
	if t.Models == "" {
		changed = fmt.Appendf(changed, "%s %s %x", t.Name, t.Role, hash)
	} else {
		changed = fmt.Appendf(changed, "%s%s %s %x %s", only, t.Name, t.Role, hash, string(t.Models))
	}
	if !t.Expires.IsZero() {
		changed = fmt.Appendf(changed, " %s", t.Expires.UTC().Format(time.RFC3339))
	}
	return append(changed, '\n'), secret, nil
}

// Remove returns the content of the file without the token of that name.
func Remove(file []byte, name string) ([]byte, error) {
	var rest []byte
	found := false
	for line := range bytes.Lines(file) {
		if fields := words(line); len(fields) > 0 && strings.TrimPrefix(fields[0], only) == name {
			found = true
			continue
		}
		rest = append(rest, line...)
	}
	if !found {
		return nil, fmt.Errorf("there is no token %q", name)
	}
	return rest, nil
}

// Find returns the valid token that a caller has presented. Its time does not depend on
// how similar the text is to a token.
func Find(all []Token, secret string, now time.Time) (Token, bool) {
	hash := sha256.Sum256([]byte(secret))
	found := -1
	for i := range all {
		if subtle.ConstantTimeCompare(all[i].hash[:], hash[:]) == 1 {
			found = i
		}
	}
	if found < 0 || all[found].Expired(now) {
		return Token{}, false
	}
	return all[found], true
}

// DigestKey is the key in a proxy's status for the Digest of its tokens.
const DigestKey = "tokens_digest"

// Digest identifies a set of tokens, whatever their order is. It reveals nothing about them.
func Digest(all []Token) string {
	var hashes []string
	for _, t := range all {
		hashes = append(hashes, string(t.hash[:]))
	}
	slices.Sort(hashes)

	sum := sha256.Sum256([]byte(strings.Join(hashes, "")))
	return hex.EncodeToString(sum[:8])
}
