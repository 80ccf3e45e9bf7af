package httpd

import (
	"encoding/json"
	"net/http"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

func init() {
	register(
		route{pattern: "GET /v1/bases/{base}/contacts/{id}/segments", name: "getContactSegments", summary: "Return the segments that a contact is in",
			handle: ofContact((*server).getContactSegments), statement: true, params: []string{"refresh"}, answer: contactSegments{}},
		route{pattern: "POST /v1/bases/{base}/memberships", name: "getMemberships", summary: "Return the segments of up to 1,000 contacts",
			handle: (*server).getMemberships, statement: true, params: []string{"refresh"}, body: membershipsRequest{}, answer: memberships{}},
	)
}

type membershipsRequest struct {
	IDs []sentID `json:"ids"`
}

// sentID is a contact's id in JSON, where it may be a number.
type sentID string

// UnmarshalJSON reads a string, or a number as it is written.
func (id *sentID) UnmarshalJSON(text []byte) error {
	if text[0] == '-' || '0' <= text[0] && text[0] <= '9' {
		*id = sentID(text)
		return nil
	}
	return json.Unmarshal(text, (*string)(id))
}

type memberships struct {
	Contacts []contactSegments `json:"contacts"` // without the ids that no contact has
}

type contactSegments struct {
	ID       string       `json:"id"`
	Segments []membership `json:"segments"`
}

type membership struct {
	Segment string `json:"segment"`
	Kind    string `json:"kind"`
	Since   string `json:"since,omitempty"`
}

func (s *server) getContactSegments(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	found, err := s.askMemberships(w, r, []string{id})
	if err != nil {
		return nil, err
	}
	if len(found.Contacts) == 0 {
		return nil, unknownContact(id)
	}
	return found.Contacts[0], nil
}

func (s *server) getMemberships(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxStatementBody)
	if err != nil {
		fail(w, err)
		return
	}
	var in membershipsRequest
	const hint = `send {"ids": ["c1", "c2"]}`
	if err := decodeBody(body, &in, hint); err != nil {
		fail(w, err)
		return
	}
	if !utf8.Valid(body) || in.IDs == nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the body does not list the ids of contacts").WithHint(hint))
		return
	}
	ids := make([]string, len(in.IDs))
	for i, id := range in.IDs {
		ids[i] = string(id)
		if err := api.CheckContactID(ids[i]); err != nil {
			fail(w, err)
			return
		}
	}
	found, err := s.askMemberships(w, r, ids)
	answerJSON(w, found, err)
}

// askMemberships runs a statement, so that the routes have its rights and its masks.
func (s *server) askMemberships(w http.ResponseWriter, r *http.Request, ids []string) (*memberships, error) {
	statement := "SHOW SEGMENTS OF CONTACTS $ids"
	if query := r.URL.Query(); query.Has("refresh") {
		every, err := calendar.ParseDuration(query.Get("refresh"))
		if err != nil || every.Months != 0 || every.MS <= 0 {
			return nil, diag.New(diag.Invalid, diag.Span{}, "refresh cannot be %s", phrase.Text(query.Get("refresh"))).WithHint("use a length of time such as 5m")
		}
		statement += " REFRESH EVERY " + calendar.FormatDuration(every.MS)
	}
	w.Header().Set("Cache-Control", "no-store")
	found := &memberships{Contacts: []contactSegments{}}
	_, err := s.askWith(r, statement, "ids", schema.Value{Kind: schema.KindSet, Set: ids}, found)
	return found, err
}

// Begin waits for the rows.
func (*memberships) Begin(*arrow.Schema) error { return nil }

// Message has nothing to take: the statement answers with rows.
func (*memberships) Message(string) error { return nil }

// Record takes rows of SHOW SEGMENTS OF CONTACTS, in which those of one contact stand together. It keeps their texts, which are on Go's heap.
func (m *memberships) Record(rec arrow.Record) error {
	ids, names, kinds := rec.Column(0).(*array.String), rec.Column(1).(*array.String), rec.Column(2).(*array.String)
	since := rec.Column(3).(*array.Timestamp)
	for i := range ids.Len() {
		if n := len(m.Contacts); n == 0 || m.Contacts[n-1].ID != ids.Value(i) {
			m.Contacts = append(m.Contacts, contactSegments{ID: ids.Value(i), Segments: []membership{}})
		}
		if names.IsNull(i) {
			continue
		}
		in := membership{Segment: names.Value(i), Kind: kinds.Value(i)}
		if since.IsValid(i) {
			in.Since = string(calendar.AppendTimestamp(nil, int64(since.Value(i))))
		}
		c := &m.Contacts[len(m.Contacts)-1]
		c.Segments = append(c.Segments, in)
	}
	return nil
}
