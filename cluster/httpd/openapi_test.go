package httpd

import (
	"bytes"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// specification is the OpenAPI document, for checking answers.
type specification struct {
	sync.Mutex
	compiler *jsonschema.Compiler
	paths    map[string]object
	mux      *http.ServeMux
}

var loadSpecification = sync.OnceValue(func() *specification {
	doc := openAPIDocument("test")
	for name, schema := range doc["components"].(object)["schemas"].(components) {
		schema.(object)["additionalProperties"] = name == "SchemaInWords" // so that a key which the document lacks is found
	}
	parsed, _ := jsonschema.UnmarshalJSON(bytes.NewReader(mustJSON(doc)))
	s := &specification{compiler: jsonschema.NewCompiler(), paths: doc["paths"].(map[string]object), mux: http.NewServeMux()}
	s.compiler.AddResource("urn:openapi", parsed)
	for _, r := range routes {
		s.mux.Handle(r.pattern, http.NotFoundHandler())
	}
	return s
})

// conforms holds an answer against the document. frontend.send calls it for every request of this package's tests.
func conforms(req *http.Request, got reply) error {
	s := loadSpecification()
	_, pattern := s.mux.Handler(req)
	method, path, routed := strings.Cut(pattern, " ")
	if !routed || method != req.Method || got.cut != nil || got.status == http.StatusTeapot || got.head.Get("Content-Encoding") != "" {
		return nil // the teapot is a test's own handler
	}
	method, status := strings.ToLower(method), strconv.Itoa(got.status)
	path = strings.TrimSuffix(path, "{$}")
	responses := s.paths[path][method].(object)["responses"].(object)
	if responses[status] == nil {
		status = "default"
	}
	for name := range got.head {
		if strings.HasPrefix(name, "Muster-") && answerHeaders[name] == "" {
			return fmt.Errorf("answerHeaders lacks %s", name)
		}
	}
	media, _, _ := strings.Cut(got.head.Get("Content-Type"), ";")
	form, known := responses[status].(object)["content"].(object)[media].(object)
	if !known {
		return fmt.Errorf("%d as %q", got.status, media)
	}
	if media != jsonMedia && media != problemMedia || len(form) == 0 || len(got.body) > 1<<16 {
		return nil
	}
	pointer := "urn:openapi#"
	for _, step := range []string{"paths", path, method, "responses", status, "content", media, "schema"} {
		pointer += "/" + url.PathEscape(strings.ReplaceAll(step, "/", "~1"))
	}
	s.Lock()
	defer s.Unlock()
	schema, err := s.compiler.Compile(pointer)
	if err != nil {
		return err
	}
	body, err := jsonschema.UnmarshalJSON(strings.NewReader(got.body))
	if err != nil {
		return err
	}
	return schema.Validate(body)
}

// Generated clients name their types after the schemas, which are named after Go packages and types.
func TestSchemasKeepTheirNames(t *testing.T) {
	const released = `
		ApiPrepared ApiSegmentResult Asked BackupRequest BackupResult CatalogLoad CatalogLoadChange Checked CompleteCandidate
		CompleteRequest CompleteResult Condition ContactSegments Deletion FieldsOf FitRequest Health IngestFormerHolder IngestMatch IntakeResult
		IntakeRowError IntakeSought IntakeTyped LookupOf Membership Memberships MembershipsRequest MergeRequest MergeResult Message
		NamedType NodeGroupStatus NodeNodeStatus NodeOperation NodeReplicaStatus NodeStatus OpenLoadRequest PlainError Problem
		ProblemDetails SchemaForm SchemaInWords SchemaType SchemaWords StoreBackupRequest StoreBackupResult Table ThingsListResult
		Taken ApiWhoami ApiBaseRoles Ticket CheckRequest CopyLine ProtocolCopyChoice ProtocolCopyProgress ProtocolCopied ProtocolCompared ProtocolCopiedColumn ProtocolRejection ProtocolRejectedRows ProtocolRemark
		ConsentAnswerStore ProtocolLoss ProtocolUndone DiagAdvice DiagAnswer DiagQuestion PlainWords Warning WriteField IntakeRunning LoadEnded ProtocolEffects ProtocolRelease ProtocolTriggered ProtocolCutLink ProtocolStopAnswer ForgottenStore LogLevel
		ProtocolSuppressionQuestion ProtocolSuppressionAnswer ProtocolSuppressedRow SplitScript ScriptStatement EnglishPhrase RestoreRequest RestoreResult`
	schemas := openAPIDocument("test")["components"].(object)["schemas"].(components)
	names := strings.Fields(released)
	for _, name := range names {
		if schemas[name] == nil {
			t.Errorf("the schema %s is gone; if its Go type was moved or renamed, add it to releasedNames", name)
		}
	}
	for name := range schemas {
		if !slices.Contains(names, name) {
			t.Errorf("the schema %s is new; add it to this test", name)
		}
	}
}

func TestOpenAPIDescribesTheHandlers(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, statement := range []string{"CREATE OBJECT pet (a INT)", "CREATE LOOKUP store (city TEXT) KEY k", "CREATE LIVE SEGMENT everyone AS TRUE"} {
		d.must("shop", statement)
	}
	for _, example := range [][3]string{
		{"POST /v1/complete?base=shop", `{"text":"COU","cursor":3}`},
		{"POST /v1/check?base=shop", `{"statement":"COUNT ("}`},
		{"POST /v1/split", "USE shop; COUNT id = $a", `"use":"shop"},{"text":"COUNT id = $a","line":1,"column":11,"parameters":["a"]}`},
		{"POST /v1/query?base=shop", `{"statement":"ALTER OBJECT pet a WITH (display_name = 'Age')"}`},
		{"GET /v1/bases/shop/schema", "", `{"name":"a","type":"INT","display_name":"Age"}`},
		{"POST /v1/bases/shop/objects/pet", `{"contact":"c","id":"p"}`},
		{"POST /v1/bases/shop/lookups/store", `{"k":"c"}`},
		{"POST /v1/bases/shop/lists/eu", `{"value":"c"}`},
		{"POST /v1/bases/shop/loads", `{"key":"k"}`},
		{"GET /v1/bases/shop/schema", "", `"live":true}],"lookups":[{"name":"store","key":"k","columns":[{"name":"city","type":"TEXT"}]}],"lists":["eu"]`},
		{"GET /v1/openapi.json", "", `"openapi":"3.1.0"`},
	} {
		method, path, _ := strings.Cut(example[0], " ")
		if r := d.send(method, path, strings.NewReader(example[1]), "Content-Type", jsonMedia); r.status != http.StatusOK || !strings.Contains(r.body, example[2]) {
			t.Errorf("%s: %d %.900s", example[0], r.status, r.body)
		}
	}
	req, _ := http.NewRequest(http.MethodGet, "/healthz", nil)
	for _, wrong := range []string{`{}`, `{"status":1}`, `{"status":"ok","more":1}`} {
		if conforms(req, reply{status: http.StatusOK, head: http.Header{"Content-Type": {jsonMedia}}, body: wrong}) == nil {
			t.Errorf("%s passes as an answer", wrong)
		}
	}
}

func TestRoutesNameTheirParameters(t *testing.T) {
	t.Parallel()
	var names, declared []string
	for _, r := range routes {
		if r.name == "" || r.summary == "" || slices.Contains(names, r.name) {
			t.Errorf("%s needs a name of its own and a summary", r.pattern)
		}
		names, declared = append(names, r.name), append(declared, r.params...)
	}
	files, _ := filepath.Glob("*.go")
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
		text, _ := os.ReadFile(file)
		for _, read := range regexp.MustCompile(`(?:Query\(\)|\bq|query|given)\.(?:Get|Has)\("([a-z]\w*)"\)`).FindAllStringSubmatch(string(text), -1) {
			if !slices.Contains(declared, read[1]) || parameters[read[1]] == "" {
				t.Errorf("%s reads ?%s: add it to parameters, and to the params of its routes", file, read[1])
			}
		}
	}
}

func TestOpenAPITypesAreThoseThatProgramsSend(t *testing.T) {
	t.Parallel()
	doc := openAPIDocument("test")
	paths := doc["paths"].(map[string]object)
	for part, wants := range map[string][]string{
		string(mustJSON(paths["/v1/query"])): {
			`"enum":["json","ndjson","csv","arrow","parquet","markdown"]`, `"pattern":"^param\\."`, `"required":true`,
			`"#/components/headers/Muster-Rows"`, `"text/csv":{"schema":{"type":"string"}}`,
		},
		string(mustJSON(paths["/v1/statements/{id}"]["post"].(object)["requestBody"])): {`"required":false`},
		string(mustJSON(paths["/v1/bases/{base}/contacts/{id}"])):                      {`"name":"now","schema":{"type":"boolean"}`},
		string(mustJSON(paths["/v1/bases/{base}/watch"])):                              {`"name":"segment","schema":{"items":{"type":"string"},"type":"array"}`},
		string(mustJSON(doc["components"].(object)["schemas"].(components)["Table"])):  {`"rows":{"items":{"items":{},"type":"array"},"type":"array"}`},
	} {
		for _, want := range wants {
			if !strings.Contains(part, want) {
				t.Errorf("no %s in %.2000s", want, part)
			}
		}
	}
}
