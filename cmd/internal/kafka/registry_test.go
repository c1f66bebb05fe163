package kafka

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
)

const (
	placeSchema = `{"type": "record", "name": "Place", "fields": [{"name": "city", "type": "string"}]}`
	viewSchema  = `{"type": "record", "name": "View", "fields": [
		{"name": "id", "type": "long"}, {"name": "place", "type": ["null", "Place"]}, {"name": "ratio", "type": "float"},
		{"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
		{"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2}},
		{"name": "scores", "type": {"type": "array", "items": "double"}}, {"name": "blob", "type": "bytes"}]}`
)

func encodedView(t testing.TB) (*avro.Schema, []byte) {
	var cache avro.SchemaCache
	_, err := cache.Parse(placeSchema)
	schema, failed := cache.Parse(viewSchema)
	if err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	body, err := schema.Encode(map[string]any{
		"id": int64(1<<53 + 1), "place": map[string]any{"city": "Kyoto"}, "ratio": float32(0.1), "at": time.UnixMilli(1780228800250),
		"price": big.NewRat(1999, 100), "scores": []float64{1.5, math.NaN()}, "blob": []byte{1},
	})
	if err != nil {
		t.Fatal(err)
	}
	return schema, body
}

func TestRegistry(t *testing.T) {
	t.Setenv(RegistryPasswordVariable, "secret")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, found := map[string]any{
			"/schemas/ids/1":             map[string]any{"schema": viewSchema, "references": []any{map[string]any{"name": "Place", "subject": "place", "version": 2}}},
			"/subjects/place/versions/2": map[string]any{"schema": placeSchema},
			"/schemas/ids/2":             map[string]any{"schema": "{}", "schemaType": "JSON"},
			"/schemas/ids/3":             map[string]any{"schema": "", "schemaType": "PROTOBUF"},
		}[r.URL.Path]
		switch user, password, _ := r.BasicAuth(); {
		case user != "me" || password != "secret":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/schemas/ids/5":
			w.WriteHeader(http.StatusServiceUnavailable)
		case !found:
			w.WriteHeader(http.StatusNotFound)
		default:
			_ = json.NewEncoder(w).Encode(answer) // the client reports it
		}
	}))
	defer server.Close()
	_, body := encodedView(t)
	url := strings.Replace(server.URL, "//", "//me@", 1)
	for _, c := range []struct {
		url        string
		id         byte
		body, want string
	}{
		{url, 1, string(body), `text: {"at":"2026-05-31T12:00:00.25Z","blob":{"$base64":"AQ=="},"id":9007199254740993,"place":{"city":"Kyoto"},"price":19.99,"ratio":0.1,"scores":[1.5,null]}`},
		{url, 1, string(body[:9]), "rejected: the record is not Avro with the schema 1"},
		{url, 2, `{"a": 1}`, `text: {"a": 1}`},
		{url, 3, "\x00\x08\x01", "rejected: the record is Protobuf"},
		{url, 4, "", "paused: the schema registry answers with status 404"},
		{url, 5, "", "paused: the schema registry answers with status 503"},
		{server.URL, 1, "", "failed: the schema registry answers with status 401"},
		{"", 2, `{"a": 1}`, `text: {"a": 1}`},
		{"", 1, string(body), "rejected: the record begins with the id of a schema"},
	} {
		r, err := newRegistry(c.url, Security{})
		if err != nil {
			t.Fatal(err)
		}
		text, reason, err := r.text(t.Context(), append([]byte{0, 0, 0, 0, c.id}, c.body...))
		got := "text: " + string(text)
		switch {
		case errors.As(err, new(pause)):
			got = fmt.Sprint("paused: ", err)
		case err != nil:
			got = fmt.Sprint("failed: ", err)
		case reason != nil:
			got = fmt.Sprint("rejected: ", reason)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("schema %d: got %s, want %s", c.id, got, c.want)
		}
	}
}

// laggingRegistry is a transport to a registry that has only the schemas at these paths.
type laggingRegistry map[string]bool

func (l laggingRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if l[r.URL.Path] {
		fmt.Fprint(w, `{"schema": "{}", "schemaType": "JSON"}`)
	} else {
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"error_code": 40403, "message": "Schema not found"}`)
	}
	return w.Result(), nil
}

func TestUnknownSchemaPausesForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		has := laggingRegistry{}
		r, err := newRegistry("", Security{})
		if err == nil {
			r.client, err = sr.NewClient(sr.HTTPClient(&http.Client{Transport: has}))
		}
		if err != nil {
			t.Fatal(err)
		}
		expect := func(id uint32, want string) {
			t.Helper()
			s, err := r.schema(t.Context(), id)
			if errors.As(err, new(pause)) != (want == "paused") || (s.reason != nil) != (want == "rejected") {
				t.Fatalf("schema %d has the error %v and the reason %v; want it %s", id, err, s.reason, want)
			}
		}

		expect(1, "paused")
		time.Sleep(replicationLag - time.Second)
		expect(1, "paused")
		has["/schemas/ids/1"] = true
		expect(1, "read")

		const arbitrary = 1 << 20
		for i := range uint32(maxAwaited) {
			expect(arbitrary+i, "paused")
			time.Sleep(replicationLag)
			expect(arbitrary+i, "rejected")
		}
		expect(arbitrary, "rejected")
		expect(2*arbitrary, "rejected")
		expect(2, "paused")
	})
}

func FuzzAvro(f *testing.F) {
	schema, body := encodedView(f)
	f.Add(body)
	f.Fuzz(func(t *testing.T, body []byte) {
		if text, err := avroToJSON(schema, body); err == nil && !json.Valid(text) {
			t.Errorf("got %q", text)
		}
	})
}
