package httpd

import (
	"cmp"
	"encoding"
	"encoding/json"
	"net/http"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/ast"
)

func init() {
	register(route{pattern: "GET /v1/openapi.json", name: "openapi", summary: "Return this document", handle: (*server).openAPI, answer: map[string]any{}})
}

func (s *server) openAPI(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, openAPIDocument(s.cfg.Version))
}

type (
	// content is the forms of a body by media type: a value of the type that it has, or nil for bytes.
	content map[string]any
	// anyOf is JSON of one of several types.
	anyOf []any
	// object is a part of the OpenAPI document.
	object = map[string]any
	// components are the JSON Schemas of named types.
	components map[string]any
)

// openAPIDocument describes the routes by the types that their handlers decode and encode.
func openAPIDocument(version string) object {
	schemas, paths, headers := components{}, map[string]object{}, object{}
	for name, text := range answerHeaders {
		headers[name] = object{"description": text, "schema": object{"type": "string"}}
	}
	headers["Retry-After"] = object{"description": "Seconds after which the request is safe to send again.", "schema": object{"type": "integer"}}
	for i := range routes {
		method, path := routes[i].split()
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path][strings.ToLower(method)] = schemas.operation(&routes[i])
	}
	return object{
		"openapi":  "3.1.0",
		"info":     object{"title": "Muster", "version": version, "license": object{"name": "Apache-2.0", "identifier": "Apache-2.0"}},
		"paths":    paths,
		"security": []object{{"token": []string{}}, {"password": []string{}}},
		"components": object{
			"schemas": schemas, "headers": headers,
			"securitySchemes": object{"token": object{"type": "http", "scheme": "bearer"}, "password": object{"type": "http", "scheme": "basic"}},
		},
	}
}

var pathParameter = regexp.MustCompile(`\{(\w+)\}`)

func isHeader(parameter string) bool { return unicode.IsUpper(rune(parameter[0])) }

func (c components) operation(r *route) object {
	params, text := []object{}, object{"type": "string"}
	for _, name := range pathParameter.FindAllStringSubmatch(r.pattern, -1) {
		params = append(params, object{"name": name[1], "in": "path", "required": true, "schema": text})
	}
	for _, name := range r.params {
		p := object{"name": name, "in": "query", "description": parameters[name], "schema": parameterSchema(r, name)}
		if isHeader(name) {
			p["in"] = "header"
		}
		params = append(params, p)
	}
	if slices.Contains(r.params, paramPrefix) {
		i := slices.IndexFunc(params, func(p object) bool { return p["name"] == paramPrefix })
		params[i]["name"], params[i]["style"], params[i]["explode"] = "parameters", "form", true // only its keys are in the URL
	}
	responses := object{
		"200": object{"description": "OK", "headers": headerRefs(headersOf(r)...), "content": c.content(r.answer)},
		"default": object{
			"headers":     headerRefs("Retry-After"),
			"description": "An error, as RFC 9457 describes it. 429 and 503 have Retry-After if the request is safe to send again.",
			"content":     c.content(content{problemMedia: problemDetails{}, jsonMedia: plainError{}}),
		},
	}
	for status, answer := range r.others {
		responses[strconv.Itoa(status)] = object{
			"description": http.StatusText(status), "content": c.content(content{jsonMedia: anyOf{answer, plainError{}}, problemMedia: problemDetails{}}),
		}
	}
	op := object{"operationId": r.name, "summary": r.summary, "parameters": params, "responses": responses}
	if r.body != nil {
		op["requestBody"] = object{"required": !r.optionalBody, "content": c.content(r.body)}
	}
	if r.public {
		op["security"] = []object{}
	}
	return op
}

// parameterSchema returns the type of a parameter of a route.
func parameterSchema(r *route, name string) object {
	text := object{"type": "string"}
	switch name {
	case addressesParam, namedValuesParam, "now", "replace", "replaces", "allow_empty", ast.OptionOnlyEmpty, ast.OptionOnlyExisting, ast.OptionOnlyNew:
		return object{"type": "boolean"}
	case "load", "block", "schema":
		return object{"type": "integer", "format": "int64", "minimum": 0}
	case "segment", "field", "null", "json":
		return object{"type": "array", "items": text}
	case "int64":
		text["enum"] = []string{"string", "number"}
	case "format":
		text["enum"] = formatNames(r)
	case paramPrefix:
		return object{"type": "object", "propertyNames": object{"pattern": "^" + regexp.QuoteMeta(paramPrefix)}, "additionalProperties": text}
	}
	return text
}

// formatNames returns the formats in which a route answers.
func formatNames(r *route) (names []string) {
	answers, _ := r.answer.(content)
	for _, f := range formats {
		media, _, _ := strings.Cut(f.contentType, ";")
		if _, ok := answers[media]; ok {
			names = append(names, f.name)
		}
	}
	return names
}

// headersOf returns those of answerHeaders that the answer of a route may have.
func headersOf(r *route) (names []string) {
	if !r.public {
		names = append(names, consistency.TokenHeader)
	}
	if slices.Contains(r.params, idempotencyHeader) {
		names = append(names, replayedHeader)
	}
	if slices.Contains(r.params, "int64") { // it answers what a statement answers
		names = append(names, "Muster-Warning", exportWarningHeader)
	}
	if slices.Contains(r.params, "excel") { // it runs any statement
		names = append(names, rowsHeader, elapsedHeader, "Muster-Message")
	}
	return names
}

func headerRefs(names ...string) object {
	refs := object{}
	for _, name := range names {
		refs[name] = object{"$ref": "#/components/headers/" + name}
	}
	return refs
}

func (c components) content(body any) object {
	forms, several := body.(content)
	if !several {
		forms = content{jsonMedia: body}
	}
	out := object{}
	for media, form := range forms {
		switch form := form.(type) {
		case nil:
			bytes := object{"type": "string"}
			if strings.HasPrefix(media, "application/vnd.") {
				bytes["format"] = "binary"
			}
			out[media] = object{"schema": bytes}
		case anyOf:
			var each []object
			for _, v := range form {
				each = append(each, c.schema(reflect.TypeOf(v)))
			}
			out[media] = object{"schema": object{"anyOf": each}}
		default:
			out[media] = object{"schema": c.schema(reflect.TypeOf(form))}
		}
	}
	return out
}

// schema returns the JSON Schema of what encoding/json makes of a type.
func (c components) schema(t reflect.Type) object {
	switch zero, kind := reflect.Zero(t), t.Kind(); {
	case kind == reflect.Pointer:
		return orNull(c.schema(t.Elem()))
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()), kind == reflect.String, t == reflect.TypeFor[[]byte]():
		return object{"type": "string"}
	case t.Implements(reflect.TypeFor[json.Marshaler]()), kind == reflect.Interface:
		return object{}
	case kind == reflect.Bool:
		return object{"type": "boolean"}
	case zero.CanInt(), zero.CanUint():
		return object{"type": "integer", "format": "int64"}
	case zero.CanFloat():
		return object{"type": "number"}
	case kind == reflect.Slice, kind == reflect.Array:
		return object{"type": "array", "items": c.schema(t.Elem())}
	case kind == reflect.Map:
		return object{"type": "object", "additionalProperties": c.schema(t.Elem())}
	case t.Name() == "":
		return c.fields(t)
	}
	name := capital(t.Name())
	if t.PkgPath() != reflect.TypeFor[route]().PkgPath() {
		name = capital(path.Base(t.PkgPath())) + name
	}
	name = cmp.Or(releasedNames[name], name)
	if c[name] == nil {
		c[name] = object{} // ends the recursion of a type that holds itself
		c[name] = c.fields(t)
	}
	return object{"$ref": "#/components/schemas/" + name}
}

// releasedNames keeps the names of schemas whose Go types have moved, for clients that were generated from the document.
var releasedNames = map[string]string{
	"FieldField":            "WriteField",
	"ObjectsListResult":     "ThingsListResult",
	"ProtocolStatus":        "NodeStatus",
	"ProtocolNodeStatus":    "NodeNodeStatus",
	"ProtocolGroupStatus":   "NodeGroupStatus",
	"ProtocolReplicaStatus": "NodeReplicaStatus",
	"ProtocolOperation":     "NodeOperation",
}

func orNull(schema object) object { return object{"anyOf": []object{schema, {"type": "null"}}} }

// mayBeNull says whether an empty list in a field that is never left out may be null. The handlers see to it that theirs are not,
// but gob makes nil of the empty lists that nodes send each other.
func mayBeNull(owner, field reflect.Type) bool {
	return field.Kind() == reflect.Slice && path.Base(owner.PkgPath()) == "protocol"
}

func capital(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

func (c components) fields(t reflect.Type) object {
	properties, required := object{}, []string{}
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || f.Anonymous || name == "-" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		properties[name] = c.schema(f.Type)
		if !strings.Contains(options, "omit") {
			if required = append(required, name); mayBeNull(t, f.Type) {
				properties[name] = orNull(c.schema(f.Type))
			}
		}
	}
	return object{"type": "object", "properties": properties, "required": required}
}
