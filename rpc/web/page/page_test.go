package page

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

// The page loads nothing from other hosts.
func TestSources(t *testing.T) {
	outside := regexp.MustCompile(`(?i)(?:https?:)?//[a-z0-9-]+(?:\.[a-z0-9-]+)+|@import|url\(`)
	for name, f := range load() {
		text := strings.ReplaceAll(string(f.text), "http://www.w3.org/2000/svg", "") // a name, not an address
		if found := outside.FindString(text); found != "" {
			t.Errorf("%s refers to %s", name, found)
		}
	}
}

// Every module that a file imports or refers to is there.
func TestReferences(t *testing.T) {
	reference := regexp.MustCompile(`(?:from '\./|import\('\./|(?:src|href)="page/)([a-z.]+)`)
	for name, f := range load() {
		for _, found := range reference.FindAllStringSubmatch(string(f.text), -1) {
			if _, ok := load()[found[1]]; !ok {
				t.Errorf("%s refers to %s, which does not exist", name, found[1])
			}
		}
	}
}

func TestShorten(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"a.js", "  const f = (a, b) => a ? {b: 1} : b || c; // why\n\n  f();", "const f=(a,b)=>a?{b:1}:b||c;\n\nf();"},
		{"a.js", `f('a, b', "c: 'd", 'it\'s = ', e)`, `f('a, b',"c: 'd",'it\'s = ',e)`},
		{"a.js", "f(a, `b, ${c ? `d, e` : ''}: f`);\ng(a, b)", "f(a,`b, ${c ? `d, e` : ''}: f`);\ng(a,b)"},
		{"a.js", "f(a, `b, c\nd, e\nf, g`, h)", "f(a,`b, c\nd, e\nf, g`,h)"},
		{"a.js", "f(a, /', (b) /, 'c, d')", "f(a,/', (b) /, 'c, d')"},
		{"a.js", "return a - -b + +c", "return a - -b + +c"},
		{"a.css", `a :is(b, c) { top: calc(1px + 2%); content: "d, e: f"; }`, `a :is(b,c){top:calc(1px + 2%);content:"d, e: f";}`},
		{"a.css", "@media (a: 1px) and (b: 2px) { /* c */", "@media (a:1px) and (b:2px){/* c */"},
		{"a.html", "  <p>a, b</p>", "  <p>a, b</p>"},
	} {
		if got := string(shorten(c.name, []byte(c.text))); got != c.want {
			t.Errorf("%s: %s becomes %s, want %s", c.name, c.text, got, c.want)
		}
	}
}

// shorten takes no line of a long template for code.
func TestLongTemplates(t *testing.T) {
	for name, f := range load() {
		source, err := files.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		inside := false
		for line := range strings.Lines(string(source)) {
			if text, _, _ := strings.Cut(line, "`"); inside && !strings.Contains(string(f.text), "\n"+text) {
				t.Errorf("%s: this line of a template has changed: %s", name, line)
			}
			inside = inside != (strings.Count(line, "`")%2 == 1)
		}
	}
}

func TestServe(t *testing.T) {
	get := func(name string, header http.Header) (*http.Response, bool) {
		r := httptest.NewRequest(http.MethodGet, "/page/"+name, nil)
		r.Header = header
		w := httptest.NewRecorder()
		ok := Serve(w, r, name)
		return w.Result(), ok
	}
	plain, _ := get("main.js", http.Header{})
	if kind := plain.Header.Get("Content-Type"); !strings.HasPrefix(kind, "text/javascript") {
		t.Errorf("a module has the type %s", kind)
	}
	if csp := plain.Header.Get("Content-Security-Policy"); strings.Contains(csp, "unsafe") || !strings.Contains(csp, "default-src 'none'") {
		t.Errorf("the policy is %s", csp)
	}
	want, err := io.ReadAll(plain.Body)
	if err != nil {
		t.Fatal(err)
	}
	packed, _ := get("main.js", http.Header{"Accept-Encoding": {"br, gzip"}})
	unpacked, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(unpacked); err != nil || string(got) != string(want) {
		t.Errorf("with gzip, the text differs, %v", err)
	}
	if known, _ := get("main.js", http.Header{"If-None-Match": {plain.Header.Get("ETag")}}); known.StatusCode != http.StatusNotModified {
		t.Errorf("a known file is answered with %s", known.Status)
	}
	if _, ok := get("page.go", http.Header{}); ok {
		t.Error("files of other types are served")
	}
}
