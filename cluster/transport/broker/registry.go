package broker

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/musterdb/muster/cluster/webhook"
)

// The options of a schema registry. The password is a secret.
const (
	OptionRegistry         = "registry"
	OptionRegistryCA       = "registry_ca"
	OptionRegistryUser     = "registry_user"
	OptionRegistryPassword = "registry_password"
)

// Limits of one schema with all that it refers to.
const (
	maxSchemaBytes = 1 << 20 // of the registry's answers together
	maxReferences  = 32
)

// Registry is a client of Confluent's schema registry, or of one with its API. It only reads, and caches nothing.
type Registry struct {
	url            string // without a slash at its end
	user, password string
	client         http.Client
}

// NewRegistry reads the options of a registry, and returns nil if there is none. It refuses an address whose text shows that the
// guard blocks it. It connects when it is first used, and Close must end it then.
func NewRegistry(options, secrets map[string]string, g webhook.Guard) (*Registry, error) {
	address, ca := options[OptionRegistry], options[OptionRegistryCA]
	r := &Registry{url: strings.TrimSuffix(address, "/"), user: options[OptionRegistryUser], password: secrets[OptionRegistryPassword]}
	if address == "" && ca+r.user+r.password == "" {
		return nil, nil
	}
	if err := g.CheckURL(address); err != nil {
		return nil, &OptionError{OptionRegistry, "the option registry: " + err.Error(), "write registry = 'https://registry.example:8081'"}
	}
	u, _ := url.Parse(address) // the guard has done so
	if u.User != nil || strings.ContainsAny(address, "?#") {
		return nil, &OptionError{OptionRegistry, "the URL of a registry has neither a login nor a query", "give registry_user and registry_password"}
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		cfg.RootCAs = x509.NewCertPool()
		if u.Scheme != "https" || !cfg.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, &OptionError{OptionRegistryCA, "registry_ca needs a certificate, and a registry with https", "give the text that begins with -----BEGIN CERTIFICATE-----"}
		}
	}
	// There is no proxy, which would resolve names in the guard's place. A redirect would take the password elsewhere.
	r.client = http.Client{
		Transport:     &http.Transport{DialContext: g.Dial, TLSClientConfig: cfg, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       requestTimeout,
	}
	return r, nil
}

// Close closes the connections.
func (r *Registry) Close() { r.client.CloseIdleConnections() }

// The types of schemas that a source reads.
const (
	SchemaAvro = "AVRO"
	SchemaJSON = "JSON"
)

// Schema is a schema of a registry.
type Schema struct {
	Type string
	// Texts has an Avro schema behind those that it refers to, each of which comes behind its own references.
	Texts []string
}

// UnusableSchema is the error of a schema that the registry lacks or that is beyond the limits, which no later attempt changes.
type UnusableSchema string

// Error says what is wrong with the schema.
func (e UnusableSchema) Error() string { return string(e) }

// Schema fetches the schema with an id.
func (r *Registry) Schema(ctx context.Context, id uint32) (Schema, error) {
	f := schemaFetch{Registry: r, bytesLeft: maxSchemaBytes, seen: map[string]bool{}}
	typ, err := f.fetch(ctx, fmt.Sprintf("/schemas/ids/%d", id))
	return Schema{typ, f.texts}, err
}

// schemaFetch is the requests for one schema.
type schemaFetch struct {
	*Registry
	bytesLeft int
	seen      map[string]bool // by path
	texts     []string
}

// registeredSchema is the registry's answer for an id, and for a version of a subject.
type registeredSchema struct {
	Schema     string
	SchemaType string // empty for Avro
	References []struct {
		Subject string
		Version int
	}
}

func (f *schemaFetch) fetch(ctx context.Context, path string) (schemaType string, _ error) {
	if len(f.seen) > maxReferences {
		return "", UnusableSchema(fmt.Sprintf("its schema refers to more than %d others", maxReferences))
	}
	f.seen[path] = true
	answer, err := f.get(ctx, path)
	if err != nil {
		return "", err
	}
	if answer.SchemaType != "" && answer.SchemaType != SchemaAvro {
		return answer.SchemaType, nil
	}
	for _, ref := range answer.References {
		// Old records may need a version that was deleted since.
		path := fmt.Sprintf("/subjects/%s/versions/%d?deleted=true", url.PathEscape(ref.Subject), ref.Version)
		if f.seen[path] {
			continue
		}
		if _, err := f.fetch(ctx, path); err != nil {
			return "", err
		}
	}
	f.texts = append(f.texts, answer.Schema)
	return SchemaAvro, nil
}

// get repeats nothing of an answer in its errors, since SHOW SOURCES shows them.
func (f *schemaFetch) get(ctx context.Context, path string) (answer registeredSchema, _ error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, f.url+path, nil)
	if err != nil {
		return answer, err
	}
	req.Header.Set("Accept", "application/vnd.schemaregistry.v1+json, application/json")
	if f.user != "" || f.password != "" {
		req.SetBasicAuth(f.user, f.password)
	}
	res, err := f.client.Do(req)
	if err != nil {
		return answer, fmt.Errorf("the schema registry cannot be reached: %w", err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, int64(f.bytesLeft)+1))
	f.bytesLeft -= len(body)
	switch {
	case res.StatusCode == http.StatusNotFound:
		return answer, UnusableSchema("the schema registry does not have its schema, or one that this refers to")
	case res.StatusCode == http.StatusUnauthorized, res.StatusCode == http.StatusForbidden:
		return answer, fmt.Errorf("the schema registry answers %d; check the options registry_user and registry_password", res.StatusCode)
	case res.StatusCode != http.StatusOK:
		return answer, fmt.Errorf("the schema registry answers %d", res.StatusCode)
	case err != nil:
		return answer, fmt.Errorf("the answer of the schema registry breaks off: %w", err)
	case f.bytesLeft < 0:
		return answer, UnusableSchema(fmt.Sprintf("its schema has more than %d MiB", maxSchemaBytes>>20))
	case json.Unmarshal(body, &answer) != nil || answer.Schema == "":
		return answer, errors.New("the answer of the schema registry has no schema; check the option registry")
	}
	return answer, nil
}
