package kafka

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// RegistryPasswordVariable is the environment variable with the password for the user in the URL of a schema registry.
const RegistryPasswordVariable = "JUBATUS_SCHEMA_REGISTRY_PASSWORD"

const (
	prefixSize    = 5 // a zero byte, and the id of a schema
	maxSchemas    = 1000
	maxReferences = 100

	// replicationLag is how long a consumer waits for a schema that the registry lacks, since a replica can be behind
	// the producers. It is shorter than snapshotPatience.
	replicationLag = 50 * time.Second
	// unknownFor is how long an id that is still missing after replicationLag is not looked up again.
	unknownFor = 5 * time.Second

	// Records that only happen to begin with a zero byte have arbitrary ids, and waiting for each would stall the consumer.
	// So once maxAwaited ids are missing, it waits only for those at most maxIDGap above the highest that exists.
	maxAwaited = 3
	maxIDGap   = 1000
)

// registry converts the values of records to JSON, with the schemas of a registry in Confluent's protocol.
type registry struct {
	client  *sr.Client // nil without --schema_registry
	schemas map[uint32]schema

	missing map[uint32]time.Time // when the wait ends, for each id that the registry has lacked so far
	highest uint32               // the highest id that the registry has returned
}

// schema is what a registry has for an id. All fields are zero for JSON.
type schema struct {
	avro       *avro.Schema
	conversion *dataset.Conversion
	reason     error     // why its records cannot be read
	expires    time.Time // when this cache entry expires; zero if never
}

// newRegistry returns the registry at a URL, which may be empty. Errors do not quote the URL, which may have a password.
func newRegistry(address string, s Security) (*registry, error) {
	r := &registry{schemas: map[uint32]schema{}, missing: map[uint32]time.Time{}}
	if address == "" {
		return r, nil
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, errors.New("--schema_registry is a URL such as http://registry:8081 or https://USER@registry")
	}
	if _, has := u.User.Password(); has {
		return nil, fmt.Errorf("the URL of --schema_registry has no password, because other users can see options; set %s", RegistryPasswordVariable)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if transport.TLSClientConfig, err = registryTLS(s); err != nil {
		return nil, err
	}
	options := []sr.ClientOpt{sr.HTTPClient(&http.Client{Transport: transport, Timeout: requestTimeout}), sr.UserAgent("jubatus")}
	if u.User != nil {
		options = append(options, sr.BasicAuth(u.User.Username(), os.Getenv(RegistryPasswordVariable)))
		u.User = nil
	}
	r.client, err = sr.NewClient(append(options, sr.URLs(u.String()))...)
	return r, err
}

// registryTLS returns the configuration for the brokers, which also trusts the authorities of the system.
func registryTLS(s Security) (*tls.Config, error) {
	config, err := tlsConfig(s.CA, s.Cert, s.Key)
	if err != nil || s.CA == "" {
		return config, err
	}
	text, err := os.ReadFile(s.CA)
	if system, failed := x509.SystemCertPool(); failed == nil && system.AppendCertsFromPEM(text) {
		config.RootCAs = system
	}
	return config, err
}

var (
	errNoRegistry = errors.New("the record begins with the id of a schema, so it is probably Avro, which needs --schema_registry URL. Protobuf is not supported")
	errProtobuf   = errors.New("the record is Protobuf, which is not supported: convert the topic to JSON or Avro")
)

// text returns the JSON of a record's value, or the reason why it has none. err is a failure of the registry.
func (r *registry) text(ctx context.Context, value []byte) (text []byte, reason, err error) {
	if !hasSchemaID(value) {
		return value, nil, nil
	}
	body := value[prefixSize:]
	if r.client == nil {
		if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) || !json.Valid(body) {
			return nil, errNoRegistry, nil
		}
		return body, nil, nil
	}
	id := binary.BigEndian.Uint32(value[1:])
	s, err := r.schema(ctx, id)
	if err != nil || s.avro == nil {
		return body, s.reason, err
	}
	if text, reason = avroToJSON(s.avro, body); reason != nil {
		return nil, fmt.Errorf("the record is not Avro with the schema %d: %w", id, reason), nil
	}
	return text, nil, nil
}

// conversion returns the conversion of Kafka Connect's types for a value, or nil. text must just have been called for the value.
func (r *registry) conversion(value []byte) *dataset.Conversion {
	if !hasSchemaID(value) {
		return nil
	}
	return r.schemas[binary.BigEndian.Uint32(value[1:])].conversion
}

func hasSchemaID(value []byte) bool { return len(value) >= prefixSize && value[0] == 0 }

func (r *registry) schema(ctx context.Context, id uint32) (schema, error) {
	s, known := r.schemas[id]
	if known && (s.expires.IsZero() || time.Now().Before(s.expires)) {
		return s, nil
	}
	s, err := r.load(ctx, id)
	response, answered := errors.AsType[*sr.ResponseError](err)
	switch {
	case err == nil:
		delete(r.missing, id)
		r.highest = max(r.highest, id)
	case answered && lacksSchema(response):
		if r.awaits(id, time.Now()) {
			return s, pause{error: fmt.Errorf("the schema registry has no schema %d yet: %.200w", id, err)}
		}
		s = schema{reason: fmt.Errorf("the schema registry has no schema %d: %.200w", id, err), expires: time.Now().Add(unknownFor)}
	case answered && statusMayPass(response.StatusCode):
		return s, pause{error: fmt.Errorf("the schema registry answers with status %d: %.200w", response.StatusCode, err)}
	case answered:
		return s, fmt.Errorf("the schema registry answers with status %d; check its user, and %s: %.200w", response.StatusCode, RegistryPasswordVariable, err)
	default:
		return s, brokerFailure(fmt.Errorf("ask the schema registry: %w", err))
	}
	if len(r.schemas) == maxSchemas {
		clear(r.schemas)
	}
	r.schemas[id] = s
	return s, nil
}

// lacksSchema reports whether the registry itself has answered "not found", with a code such as 40403.
// A load balancer without a route has the same status, but no such code.
func lacksSchema(response *sr.ResponseError) bool {
	return response.StatusCode == http.StatusNotFound && response.ErrorCode/100 == http.StatusNotFound
}

// statusMayPass reports whether a request that has failed with an HTTP status can succeed later.
func statusMayPass(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusNotFound ||
		status == http.StatusRequestTimeout || status == http.StatusTooManyRequests
}

// awaits reports whether the consumer should still wait for an id that the registry lacks.
func (r *registry) awaits(id uint32, now time.Time) bool {
	if deadline, known := r.missing[id]; known {
		return now.Before(deadline)
	}

	plausible := int64(id) <= int64(r.highest)+maxIDGap
	garbage := len(r.missing) >= maxAwaited && !plausible
	if garbage || len(r.missing) >= maxSchemas {
		return false
	}
	r.missing[id] = now.Add(replicationLag)
	return true
}

// load asks the registry for a schema and those to which it refers.
func (r *registry) load(ctx context.Context, id uint32) (schema, error) {
	stored, err := r.client.SchemaByID(ctx, int(id))
	switch {
	case err != nil || stored.Type == sr.TypeJSON:
		return schema{}, err
	case stored.Type == sr.TypeProtobuf:
		return schema{reason: errProtobuf}, nil
	}
	texts, err := r.referenced(ctx, stored, map[sr.SchemaReference]bool{})
	if err != nil {
		return schema{}, err
	}

	s, err := parseAvro(texts)
	if err != nil {
		s.reason = fmt.Errorf("the schema %d is not valid Avro: %w", id, err)
	}
	return s, nil
}

// referenced returns the texts of the schemas that s refers to and that have not been seen, followed by the text of s.
func (r *registry) referenced(ctx context.Context, s sr.Schema, seen map[sr.SchemaReference]bool) (texts []string, err error) {
	for _, reference := range s.References {
		if seen[reference] || len(seen) == maxReferences { // parsing then names the type that is missing
			continue
		}
		seen[reference] = true
		other, err := r.client.SchemaByVersion(ctx, reference.Subject, reference.Version)
		if err != nil {
			return nil, err
		}
		needed, err := r.referenced(ctx, other.Schema, seen)
		if err != nil {
			return nil, err
		}
		texts = append(texts, needed...)
	}
	return append(texts, s.Schema), nil
}
