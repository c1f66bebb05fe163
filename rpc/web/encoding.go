package web

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// contentEncoding reports whether a request's body is compressed with gzip. Other encodings are an error.
func contentEncoding(w http.ResponseWriter, r *http.Request) (compressed bool, err error) {
	switch name := strings.Join(r.Header.Values("Content-Encoding"), ","); strings.ToLower(strings.TrimSpace(name)) {
	case "", "identity":
		return false, nil
	case "gzip", "x-gzip":
		return true, nil
	default:
		w.Header().Set("Accept-Encoding", "gzip")
		return false, &callError{status: http.StatusUnsupportedMediaType, Code: "unknown_encoding",
			Message: fmt.Sprintf("the Content-Encoding %.40q is not supported; use gzip or none", name)}
	}
}

// gunzip decompresses a body. Unlike gzip.NewReader, it reads nothing before the first Read.
type gunzip struct {
	from io.Reader
	zip  *gzip.Reader
}

// Read implements io.Reader.
func (g *gunzip) Read(b []byte) (n int, err error) {
	if g.zip == nil {
		if g.zip, err = gzip.NewReader(g.from); err != nil {
			return 0, err
		}
	}
	return g.zip.Read(b)
}
