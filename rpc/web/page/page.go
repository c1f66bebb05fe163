// Package page has the web page of servers, proxies and agents. Its files are
// static: a browser gets all data from the process that serves them, as
// docs/http.md describes.
//
// main.js draws the frame and one of the views: models.js, try.js, model.js, cluster.js. server.js knows which model
// they show, and whether it answers. Views get their data with loader.js, and only teach.js changes a model.
package page

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"mime"
	"net/http"
	"path"
	"regexp"
	"strings"
	"sync"
)

//go:embed *.html *.css *.js *.svg
var files embed.FS

// policy lets the page load and call nothing but the process that serves it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// file is a file as browsers receive it.
type file struct {
	kind         string // the content type
	tag          string // the ETag, which changes with the text
	text, packed []byte // uncompressed and gzipped
}

// needless matches the indentation and the comments of JavaScript and CSS, which browsers do not
// need. Errors keep their line numbers.
var needless = regexp.MustCompile(`(?m)^ *(?://.*|/\*[^*\n]*\*/)?|([;,{]) +// .*`)

// blanks matches, for each type of file, either text that must stay as it is, or punctuation with
// blanks that mean nothing. In JavaScript, a line stays as it is from its first template, regular
// expression or division on, because finding their ends needs a parser. So do the further lines
// of that template.
var blanks = map[string]*regexp.Regexp{
	".js":  regexp.MustCompile(`(` + quoted + "|`[^`\n]*\n[^`]*`|[`/].*" + `)| *(=>|[,:;={}()?|&]) *`),
	".css": regexp.MustCompile(`(` + quoted + `)| *([,;{}]) *|(:) +`),
}

// quoted matches a string.
const quoted = `'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"`

// shorten removes what browsers do not need from a file.
func shorten(name string, text []byte) []byte {
	pattern, ok := blanks[path.Ext(name)]
	if !ok {
		return text
	}
	return pattern.ReplaceAll(needless.ReplaceAll(text, []byte("$1")), []byte("$1$2$3"))
}

// load reads and compresses all files once, when the first browser asks.
var load = sync.OnceValue(func() map[string]file {
	entries, err := files.ReadDir(".")
	if err != nil {
		panic(err) // cannot happen: the folder is embedded
	}
	all := make(map[string]file)
	for _, e := range entries {
		text, err := files.ReadFile(e.Name())
		if err != nil {
			panic(err) // cannot happen: the folder is embedded
		}
		text = shorten(e.Name(), text)
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		z.Write(text) //nolint:errcheck // a buffer accepts everything
		z.Close()     //nolint:errcheck // likewise
		sum := sha256.Sum256(text)
		all[e.Name()] = file{
			kind: mime.TypeByExtension(path.Ext(e.Name())), tag: `"` + hex.EncodeToString(sum[:8]) + `"`,
			text: text, packed: packed.Bytes(),
		}
	}
	return all
})

// Serve sends the file with a name, such as index.html. It reports whether there
// is one.
func Serve(w http.ResponseWriter, r *http.Request, name string) bool {
	f, ok := load()[name]
	if !ok {
		return false
	}
	h := w.Header()
	h.Set("Content-Type", f.kind)
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache") // browsers ask whether the tag is still the same
	h.Add("Vary", "Accept, Accept-Encoding")
	h.Set("ETag", f.tag)
	if strings.Contains(r.Header.Get("If-None-Match"), f.tag) {
		w.WriteHeader(http.StatusNotModified)
		return true
	}
	body := f.text
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		body = f.packed
	}
	w.Write(body) //nolint:errcheck // the client has disconnected
	return true
}

// AskForToken answers with the status 401, and with a page that says how to enter a token. That page loads no other
// file, because those need a token, too.
func AskForToken(w http.ResponseWriter) {
	f := load()["token.html"]
	h := w.Header()
	h.Set("Content-Type", f.kind)
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusUnauthorized)
	w.Write(f.text) //nolint:errcheck // the client has disconnected
}
