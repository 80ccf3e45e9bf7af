package httpd

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// asked is a statement as a request brings it: the body as it is, or a document with its parameters.
type asked struct {
	Base      string          `json:"base,omitempty"`
	Statement string          `json:"statement,omitempty"`
	Params    json.RawMessage `json:"params,omitempty"`
	values    map[string]schema.Value
	interrupt func() // see api.Request
	resume    string // likewise
	key       string // of idempotency

	dialect     ast.Dialect
	meansMuster bool // the request says so, and needs no warnings of differences from PostgreSQL
	interactive bool // see api.Request
}

// readAsked reads the body and the parameters of a request, those of the URL included.
func readAsked(w http.ResponseWriter, r *http.Request) (*asked, error) {
	in := new(asked)
	return in, in.read(w, r, in)
}

// read is readAsked for a route whose JSON is decoded into doc: in itself, or a struct that embeds it.
func (in *asked) read(w http.ResponseWriter, r *http.Request, doc any) error {
	body, err := readBody(w, r, maxStatementBody)
	if err != nil {
		return err
	}
	if !isJSON(r) {
		in.Statement = string(body)
	} else if err := in.document(body, doc); err != nil {
		return err
	}
	q := r.URL.Query()
	if base := q.Get("base"); base != "" {
		in.Base = base
	}
	if name := q.Get("dialect"); name != "" {
		dialect, exists := ast.DialectNamed(name)
		if !exists {
			return diag.New(diag.Invalid, diag.Span{}, "there is no dialect %.64q", name).WithHint("use muster or postgresql")
		}
		in.dialect = dialect
		in.meansMuster = dialect == ast.Muster
	}
	in.interactive = q.Get("interactive") == "true"
	if in.values == nil {
		in.values = map[string]schema.Value{}
	}
	return urlParams(q, in.values)
}

// document reads {"statement": …, "params": …}.
func (in *asked) document(body []byte, doc any) (err error) {
	body = bytes.TrimPrefix(body, []byte("\ufeff")) // as some editors begin a file
	if len(bytes.TrimSpace(body)) == 0 {
		return nil // what is carried out needs neither
	}
	if !utf8.Valid(body) {
		return diag.New(diag.Invalid, diag.Span{}, "the body is not UTF-8")
	}
	if err := decodeStrictly(body, doc); err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the body is not a JSON document with a statement: %s", strings.TrimPrefix(err.Error(), "json: ")).
			WithHint(`send {"statement": "COUNT country = $c", "params": {"c": "PL"}}, or the statement itself as text/plain`)
	}
	in.values, err = paramValues(in.Params)
	return err
}

const paramPrefix = "param."

// urlParams adds the parameters of a URL, which are texts.
func urlParams(q url.Values, to map[string]schema.Value) error {
	for key, values := range q {
		name, ok := strings.CutPrefix(key, paramPrefix)
		if !ok {
			continue
		}
		if _, twice := to[name]; twice || len(values) > 1 {
			return protocol.BadParam(name, "is given twice")
		}
		v, err := protocol.TextParam(name, values[0])
		if err != nil {
			return err
		}
		to[name] = v
	}
	return nil
}

// paramValues reads parameters: an object by name, an array by number.
func paramValues(raw json.RawMessage) (map[string]schema.Value, error) {
	out := map[string]schema.Value{}
	if len(raw) == 0 || string(raw) == "null" {
		return out, nil
	}
	var byName map[string]json.RawMessage
	var inOrder []json.RawMessage
	if json.Unmarshal(raw, &inOrder) == nil {
		byName = make(map[string]json.RawMessage, len(inOrder))
		for i, v := range inOrder {
			byName[strconv.Itoa(i+1)] = v
		}
	} else if err := json.Unmarshal(raw, (*once)(&byName)); errors.As(err, new(*diag.Error)) {
		return nil, err
	} else if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "params is neither an object nor an array").
			WithHint(`write {"name": value} for $name, or [value, value] for $1, $2`)
	}
	for name, text := range byName {
		v, err := protocol.ParamValue(name, text)
		if err != nil {
			return nil, err
		}
		if v.Kind == schema.KindFloat || v.Kind == schema.KindSet { // see bind.Options.Params
			v.S = compactJSON(text)
		}
		out[name] = v
	}
	return out, nil
}

func compactJSON(valid json.RawMessage) string {
	var out bytes.Buffer
	_ = json.Compact(&out, valid) // it fails only for invalid JSON
	return out.String()
}

// once is an object whose names may each stand in it once.
type once map[string]json.RawMessage

// UnmarshalJSON reads the object.
func (o *once) UnmarshalJSON(text []byte) error {
	*o = once{}
	dec := json.NewDecoder(bytes.NewReader(text))
	if open, err := dec.Token(); err != nil || open != json.Delim('{') {
		return errors.New("it is no object")
	}
	for dec.More() {
		name, err := dec.Token()
		var value json.RawMessage
		if err = errors.Join(err, dec.Decode(&value)); err != nil {
			return err
		}
		key, _ := name.(string)
		if _, twice := (*o)[key]; twice {
			return protocol.BadParam(key, "is given twice")
		}
		(*o)[key] = value
	}
	return nil
}
