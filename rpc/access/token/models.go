package token

import (
	"fmt"
	"net/url"
	"strings"
)

// Models lists the models for which a token is valid, as in the file: names, or TYPE/NAME, which are
// escaped as in a URL's query and separated by commas. The empty list means all models.
type Models string

// maxModels limits the size of a list in bytes.
const maxModels = 16 << 10

// NewModels returns the list with these names.
func NewModels(names ...string) (Models, error) {
	escaped := make([]string, len(names))
	for i, name := range names {
		if name == "" || strings.HasPrefix(name, "/") || strings.HasSuffix(name, "/") || strings.Count(name, "/") > 1 {
			return "", fmt.Errorf("%.100q is not the name of a model, or TYPE/NAME", name)
		}
		escaped[i] = strings.ReplaceAll(url.QueryEscape(name), "%2F", "/")
	}
	list := strings.Join(escaped, ",")
	if len(list) > maxModels {
		return "", fmt.Errorf("the names of a token's models may have %d bytes in total", maxModels)
	}
	return Models(list), nil
}

// Has reports whether the list includes a model. The type is empty if it is not known.
func (m Models) Has(typ, name string) bool {
	for entry := range strings.SplitSeq(string(m), ",") {
		listed, _ := url.QueryUnescape(entry) // an invalid entry is empty, and matches nothing
		if t, n, ok := strings.Cut(listed, "/"); name != "" && (ok && t == typ && n == name || !ok && listed == name) {
			return true
		}
	}
	return m == ""
}

// String returns the list for users.
func (m Models) String() string {
	if m == "" {
		return "all"
	}
	if text, err := url.QueryUnescape(string(m)); err == nil {
		return text
	}
	return string(m)
}
