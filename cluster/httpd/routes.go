package httpd

import (
	"net/http"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/complete"
)

// route is one operation of the frontend. Its entry is all that routing, login, CORS and the OpenAPI document need.
type route struct {
	pattern string // method and path, as for http.ServeMux
	name    string // the operationId
	summary string
	handle  func(*server, http.ResponseWriter, *http.Request)
	params  []string // keys of parameters: those of the URL, and headers
	// body and answer are values of the types that the JSON has, or a content.
	body, answer any
	others       map[int]any // answers with a status other than 200 that are no errors
	public       bool        // needs no login, and ignores unknown parameters, since the senders of sources discard a refused request
	probe        bool        // ignores unknown parameters, which monitoring tools add
	optionalBody bool        // the request may have none
	statement    bool        // does nothing but run a statement, which confirms its login
	bulk         bool        // its body counts against Config.BulkBytes
}

func (r *route) split() (method, path string) {
	method, path, _ = strings.Cut(r.pattern, " ")
	return method, strings.TrimSuffix(path, "{$}") // which keeps a path that ends with a slash from matching all below it
}

var routes []route

// register adds routes. A file with handlers of its own calls it from init.
func register(more ...route) { routes = append(routes, more...) }

// parameters describes the parameters of routes. Those that begin with a capital letter are headers.
var parameters = map[string]string{
	"base":            "The base that the statement is about.",
	"format":          "json, ndjson, csv, arrow, parquet or markdown. It takes the place of Accept.",
	"excel":           "true: CSV is written for spreadsheets, as COPY … TO writes it with this option.",
	"compression":     "snappy or zstd: the codec of the format parquet. The default is snappy.",
	"int64":           "string: JSON has integers that JavaScript would round as texts.",
	"dialect":         "postgresql or muster: whose meaning an expression has where they differ. The default is muster, with warnings.",
	"interactive":     "true: the client carries out SET muster.dialect for a person, so warnings name that statement.",
	paramPrefix:       "Values of the statement's parameters as texts, each under the key param.NAME.",
	"replace":         "true: replace the one of this name.",
	"allow_empty":     "true: a body without rows may replace one that is not empty.",
	"by":              "The attribute by which the contacts are found, instead of id.",
	"segment":         "A live segment; may be repeated.",
	"segments":        "all, for every live segment.",
	"changes":         "contacts, or a type of events or objects, whose changes are sent; may be repeated.",
	"field":           "An attribute that each transition carries, or an expression with or without AS and a name; may be repeated.",
	"from":            "start, or the position to go on after.",
	"now":             "true: answer when nothing of the contact is left on disk.",
	namedValuesParam:  "true: the named values too, which are computed for the request.",
	"refresh":         "How old the boundaries of ranks and populations may be, such as 5m. Without it they are exact.",
	"node":            "The name, id or peer address of a node; default the one that is asked.",
	"seconds":         "For how long the CPU is profiled; default 30.",
	"debug":           "1: the profile as text. 2: the stacks of all goroutines.",
	"load":            "For COPY: the load of which the body has blocks.",
	"block":           "For COPY: the number of the block.",
	writeKeyParam:     "For tracking SDKs: the key of the source, unless Authorization has it.",
	"blocks":          "For COPY: the body has several blocks.",
	"horizon":         "For COPY: which merges and erasures the ids in the blocks reflect.",
	"replaces":        "For COPY: the blocks may remove events.",
	"keep_opt_outs":   "For the blocks of a COPY: the attributes that its option of this name has, as a JSON array.",
	"schema":          "For COPY: the version of the schema.",
	idempotencyHeader: "The write takes effect once, however often it is sent with this key.",
	batchHeader:       "The same as Idempotency-Key.",
	resumeHeader:      "The position after which a WATCH goes on.",

	"consistency":           "How fresh a read in a cluster must be: linearizable, session, local, or such as bounded 5s.",
	consistency.LevelHeader: "The same as the parameter consistency.",
	consistency.TokenHeader: "The session token of an earlier answer.",
}

// answerHeaders describes Muster's headers of answers, which pages of allowed origins may read.
var answerHeaders = map[string]string{
	rowsHeader:          "The number of rows. A long answer has it as a trailer.",
	elapsedHeader:       "Milliseconds that the server took. A long answer has it as a trailer.",
	"Muster-Message":    "The message of a statement without rows. A secret is in the body only.",
	exportWarningHeader: "What the reader of a file with this answer could mistake, such as the unit of a duration.",
	"Muster-Warning":    "What is legal in the statement but rarely meant.",
	replayedHeader:      "true: a write with this Idempotency-Key had taken effect before, and nothing was stored now.",

	consistency.TokenHeader: "In a cluster, the session token. A long answer may have a newer one as a trailer.",
}

var (
	statementParams = []string{"base", "format", "dialect", "interactive", "int64", "excel", "decimal", "sets", "timezone", "compression", paramPrefix, "consistency", idempotencyHeader, resumeHeader, consistency.LevelHeader, consistency.TokenHeader}
	statementBody   = content{"text/plain": "", jsonMedia: asked{}}
	rowsBody        = content{
		jsonMedia: anyOf{[]map[string]any{}, map[string]any{}}, "application/x-ndjson": "", "text/csv": "",
		"application/vnd.apache.arrow.stream": nil, "application/vnd.apache.parquet": nil,
	}
)

// message is the answer to a statement without rows.
type message struct {
	Message  string            `json:"message"`
	Secret   string            `json:"secret,omitempty"` // a new token, key or signing secret, which Message ends in too
	Warnings []Warning         `json:"warnings,omitempty"`
	Effects  *protocol.Effects `json:"effects,omitempty"`
}

// table describes what tabular.Document writes.
type table struct {
	Columns []namedType `json:"columns"`
	Rows    [][]any     `json:"rows"`
	Stats   struct {
		Rows     int64     `json:"rows"`
		Elapsed  float64   `json:"elapsed_ms"`
		Clock    int64     `json:"clock"`
		Warnings []Warning `json:"warnings,omitempty"`
	} `json:"stats"`
}

func statementAnswer() content {
	all := content{eventStream: ""}
	for _, f := range formats {
		media, _, _ := strings.Cut(f.contentType, ";")
		all[media] = nil
	}
	all[jsonMedia] = anyOf{table{}, message{}}
	return all
}

func batchRoute(path, name, of string, handle func(*server, http.ResponseWriter, *http.Request)) route {
	return route{
		pattern: "POST /v1/bases/{base}/" + path, name: name, summary: "Store a batch of " + of, handle: handle, bulk: true,
		params: slices.Concat([]string{idempotencyHeader, batchHeader}, whoseParams, rowRuleParams, effectParams, tabular.DialectOptions(), []string{"load", "block", "blocks", "schema", "replaces", "horizon", "keep_opt_outs"}),
		body:   rowsBody, answer: anyOf{intake.Result{}, []intake.Result{}}, others: map[int]any{http.StatusUnprocessableEntity: intake.Result{}},
	}
}

func init() {
	for _, name := range tabular.DialectOptions() {
		parameters[name] = "As the option of COPY with this name."
	}
	register(
		route{pattern: "POST /v1/query", name: "query", summary: "Run a statement", handle: (*server).query, statement: true,
			params: statementParams, body: statementBody, answer: statementAnswer()},
		route{pattern: "POST /v1/statements", name: "prepare", summary: "Prepare a statement", handle: (*server).prepare,
			params: []string{"base", "dialect"}, body: statementBody, answer: api.Prepared{}},
		route{pattern: "GET /v1/statements", name: "listPrepared", summary: "List the prepared statements", handle: (*server).prepared,
			answer: map[string][]api.Prepared{}},
		route{pattern: "POST /v1/statements/{id}", name: "execute", summary: "Run a prepared statement", handle: (*server).execute, statement: true,
			params: statementParams, body: asked{}, optionalBody: true, answer: statementAnswer()},
		route{pattern: "DELETE /v1/statements/{id}", name: "unprepare", summary: "Remove a prepared statement", handle: (*server).unprepare,
			answer: message{}},
		route{pattern: "POST /v1/complete", name: "complete", summary: "List what can stand at the cursor", handle: (*server).complete,
			params: []string{"base"}, body: completeRequest{}, answer: complete.Result{}},
		route{pattern: "POST /v1/check", name: "check", summary: "Check a statement or a condition without running it", handle: (*server).check,
			params: []string{"base", "dialect", "interactive", paramPrefix}, body: content{"text/plain": "", jsonMedia: anyOf{asked{}, checkRequest{}}}, answer: checked{}},
		batchRoute("contacts", "storeContacts", "contacts", (*server).contacts),
		batchRoute("events/{type}", "storeEvents", "events", (*server).events),
		batchRoute("objects/{type}", "storeObjects", "objects", (*server).objects),
		batchRoute("lookups/{lookup}", "storeLookupRows", "rows of a look-up", (*server).lookups),
		route{pattern: "POST /v1/bases/{base}/lists/{list}", name: "fillList", summary: "Create a list", handle: (*server).list, bulk: true,
			params: slices.Concat([]string{"replace", "allow_empty"}, effectParams, tabular.DialectOptions()), body: rowsBody, answer: api.ListResult{}},
		route{pattern: "POST /v1/bases/{base}/segments/{segment}", name: "fillSegment", summary: "Create a static segment", handle: (*server).segment, bulk: true,
			params: slices.Concat([]string{"replace", "allow_empty", "by"}, effectParams, tabular.DialectOptions()), body: rowsBody, answer: api.SegmentResult{}},
		route{pattern: "GET /v1/bases/{base}/watch", name: "watch", summary: "Stream who enters and leaves live segments, or the changes of rows", handle: (*server).watch,
			params: []string{"segment", "segments", "changes", "field", "from", "format", resumeHeader}, answer: content{"application/x-ndjson": "", eventStream: ""}},
		route{pattern: "GET /v1/bases/{base}/schema", name: "getSchema", summary: "Return the schema", handle: (*server).schema,
			params: []string{addressesParam}, answer: schemaInWords{}},
		route{pattern: "POST /v1/bases/{base}/schema/fit", name: "fitSchema", summary: "For COPY: make a place for the fields of rows", handle: (*server).fit,
			body: fitRequest{}, answer: map[string]any{}},
		route{pattern: "POST /v1/bases/{base}/loads", name: "openLoad", summary: "For COPY: begin a load, or go on with it", handle: (*server).openLoad,
			body: openLoadRequest{}, answer: catalog.Load{}},
		route{pattern: "POST /v1/bases/{base}/loads/advance", name: "advanceLoad", summary: "For COPY: record the progress of a load", handle: (*server).advanceLoad,
			params: []string{"holds"}, body: catalog.LoadChange{}, answer: catalog.Load{}},
		route{pattern: "GET /healthz", name: "health", summary: "Say that the process answers", handle: (*server).health, public: true,
			answer: health{}},
		route{pattern: "GET /readyz", name: "ready", summary: "Say whether the server serves", handle: (*server).ready, public: true,
			answer: health{}, others: map[int]any{http.StatusServiceUnavailable: health{}}},
		route{pattern: "GET /metrics", name: "metrics", summary: "Return metrics for Prometheus", handle: (*server).metrics, probe: true,
			answer: content{"text/plain": ""}},
	)
}
