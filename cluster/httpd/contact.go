package httpd

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

const namedValuesParam = "named_values"

func init() {
	const path = " /v1/bases/{base}/contacts/{id}"
	attributes := map[string]any{}
	register(
		route{pattern: "GET" + path, name: "getContact", summary: "Return the attributes of a contact", handle: ofContact((*server).getContact),
			statement: true, params: []string{"int64", namedValuesParam}, answer: attributes},
		route{pattern: "PATCH" + path, name: "patchContact", summary: "Create a contact, or change its attributes", handle: ofContact((*server).patchContact),
			params: []string{idempotencyHeader}, body: content{jsonMedia: attributes, "application/merge-patch+json": attributes}, answer: intake.Result{}},
		route{pattern: "DELETE" + path, name: "deleteContact", summary: "Delete a contact with all that it has", handle: ofContact((*server).deleteContact),
			params: []string{"now", idempotencyHeader}, answer: deletion{}},
		route{pattern: "POST" + path + "/merge", name: "mergeContact", summary: "Merge another contact into this one", handle: ofContact((*server).mergeContact),
			body: mergeRequest{}, answer: api.MergeResult{}},
	)
}

// ofContact makes a handler of a function that gets a valid id, and returns the answer.
func ofContact(do func(*server, http.ResponseWriter, *http.Request, string) (any, error)) func(*server, http.ResponseWriter, *http.Request) {
	return func(s *server, w http.ResponseWriter, r *http.Request) {
		id := r.PathValue("id")
		if err := api.CheckContactID(id); err != nil {
			fail(w, err)
			return
		}
		res, err := do(s, w, r, id)
		answerJSON(w, res, err)
	}
}

// askAbout runs a statement with the parameter $id, so that a route has the rights and the masks of that statement.
func (s *server) askAbout(r *http.Request, id, statement string, to *rowSink) (api.Stats, error) {
	return s.askWith(r, statement, "id", schema.Value{Kind: schema.KindText, S: id}, to)
}

// askWith runs a statement that has one parameter, on the base in the path.
func (s *server) askWith(r *http.Request, statement, name string, value schema.Value, to api.Sink) (api.Stats, error) {
	in := &asked{Base: r.PathValue("base"), Statement: statement, key: idempotencyKey(r), values: map[string]schema.Value{name: value}}
	req := in.request()
	req.OmitsNamedValues = r.URL.Query().Get(namedValuesParam) != "true"
	stats, err := s.session(r).Query(r.Context(), req, to)
	s.requestLog.statement(r, in, stats, err)
	return stats, err
}

// rowSink writes the one row of an answer as a JSON object.
type rowSink struct{ to io.Writer }

// Begin waits for the row.
func (*rowSink) Begin(*arrow.Schema) error { return nil }

// Message drops the text: the route answers with numbers.
func (*rowSink) Message(string) error { return nil }

// Record writes the row.
func (s *rowSink) Record(rec arrow.Record) error {
	out, err := tabular.NewWriter(s.to, tabular.NDJSON, rec.Schema())
	if err != nil {
		return err
	}
	if err := out.Write(rec); err != nil {
		return err
	}
	return out.Close()
}

func (s *server) getContact(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	var row bytes.Buffer
	sink := &rowSink{&row}
	if quoted, err := wantsQuotedIntegers(r); err != nil {
		return nil, err
	} else if quoted {
		sink.to = &integerQuoter{to: &row}
	}
	if _, err := boolParam(r, namedValuesParam); err != nil {
		return nil, err
	}
	w.Header().Set("Cache-Control", "no-store")
	stats, err := s.askAbout(r, id, "SELECT * FROM contacts WHERE id = $id", sink)
	if err != nil {
		return nil, err
	}
	warn(w, stats.Warnings)
	if row.Len() == 0 {
		return nil, unknownContact(id)
	}
	return json.RawMessage(row.Bytes()), nil
}

// boolParam reads a parameter of the URL that is false unless it is given.
func boolParam(r *http.Request, name string) (bool, error) {
	query := r.URL.Query()
	if text := query.Get(name); query.Has(name) && text != "true" && text != "false" {
		return false, diag.New(diag.Invalid, diag.Span{}, "%s cannot be %q", name, text).WithHint("use true or false")
	}
	return query.Get(name) == "true", nil
}

func unknownContact(id string) error {
	return diag.New(diag.Name, diag.Span{}, "there is no contact %q", id).Because(diag.NoContact)
}

type deletion struct {
	Deleted bool `json:"deleted"` // false if there was no such contact

	Warnings []Warning `json:"warnings,omitempty"`
}

func (s *server) deleteContact(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	statement := "DELETE CONTACT $id"
	if now, err := boolParam(r, "now"); err != nil {
		return nil, err
	} else if now {
		statement += " NOW"
	}
	stats, err := s.askAbout(r, id, statement, &rowSink{})
	if err == nil && stats.Changed.Deleted+stats.Changed.Missing == 0 {
		markReplayed(w)
	}
	return deletion{Deleted: stats.Changed.Deleted > 0, Warnings: warningsOf(stats.Warnings)}, err
}

// patchContact stores the body as a batch of one row.
func (s *server) patchContact(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	patch, err := readBody(w, r, maxStatementBody)
	if err != nil {
		return nil, err
	}
	row, err := rowOf(id, patch)
	if err != nil {
		return nil, err
	}
	req := intake.Request{Base: r.PathValue("base"), Target: "contacts", Body: bytes.NewReader(row), Options: tabular.Options{Format: tabular.JSON, MaxMemory: maxRowsPlain}}
	req.Size = int64(len(row))
	req.Options.Dialect.ExactIDs = true // as the other methods of this path take it
	req.FindsPlainIDs = true
	req.ReusesIDs = true // it names one contact on purpose, as UPSERT does
	if key := idempotencyKey(r); key != "" {
		req.BatchKey, req.KeyOfBody = fmt.Sprintf("%s\x00%x", key, sha256.Sum256(row)), true
	}
	res, err := s.session(r).Ingest(r.Context(), req)
	switch {
	case err != nil:
		return nil, err
	case len(res.Errors) > 0:
		why := res.Errors[0]
		if why.Column != "" {
			why.Reason = why.Column + ": " + why.Reason
		}
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s", why.Reason).WithHint("nothing was changed")
	case res.Repeated > 0:
		markReplayed(w)
	}
	return res, nil
}

// rowOf adds the id to a JSON object. The keys keep their order, in which an open base creates attributes.
func rowOf(id string, patch []byte) ([]byte, error) {
	var keys once
	if !utf8.Valid(patch) || json.Unmarshal(patch, &keys) != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body is not one JSON object with each key once").
			WithHint(`send the attributes to change, and null for those to clear: {"country": "PL", "phone": null}`)
	}
	if given, ok := keys["id"]; ok {
		var same string
		if json.Unmarshal(given, &same) != nil || same != id {
			return nil, diag.New(diag.Invalid, diag.Span{}, "the id in the body is not that in the path").
				WithHint("an id never changes; merge the contact into one with the new id")
		}
		return patch, nil
	}
	head := append([]byte(`{"id":`), mustJSON(id)...)
	if len(keys) > 0 {
		head = append(head, ',')
	}
	return slices.Concat(head, bytes.TrimSpace(patch)[1:]), nil
}

type mergeRequest struct {
	From string `json:"from"`
}

func (s *server) mergeContact(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	body, err := readBody(w, r, maxLoadBody)
	if err != nil {
		return nil, err
	}
	var in mergeRequest
	const hint = `send {"from": "anonymous-7"}`
	if err := decodeBody(body, &in, hint); err != nil {
		return nil, err
	}
	if !utf8.Valid(body) || in.From == "" {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the body does not name the contact to merge into this one").WithHint(hint)
	}
	return s.session(r).Merge(r.Context(), r.PathValue("base"), in.From, id)
}
