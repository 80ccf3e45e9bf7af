// Package client owns the Go client of Muster's HTTP frontend: statements and their answers, batches of
// rows, loads. It does not read files (cluster/intake/load) and does not draw tables.
package client

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client/internal/transport"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write/field"
	"github.com/musterdb/muster/storage/schema"
)

// Client speaks to one server, or to one node of a cluster at a time. It is safe for concurrent use.
type Client struct {
	transport     *transport.Client
	failsOver     bool // it has several servers; with one, a request that has failed is not sent again
	authorization string
	fresh         freshness
}

// ServerError is an error that the server answered.
type ServerError struct {
	Status   int    `json:"-"`
	Code     string `json:"code"`
	Reason   string `json:"reason"`
	Message  string `json:"message"`
	Hint     string `json:"hint"`
	Rendered string `json:"rendered"`
	// Question is set if the input can be read in several ways.
	Question *diag.Question `json:"question,omitempty"`
	// RetryAfter is when to try again; 0 where that would not help.
	RetryAfter time.Duration `json:"-"`
}

// Error returns the error as people read it.
func (e *ServerError) Error() string {
	if e.Rendered != "" {
		return e.Rendered
	}
	return (&diag.Error{Msg: e.Message, Hint: e.Hint, Question: e.Question}).Render()
}

// Answer is the answer to a statement, to be closed.
type Answer struct {
	Body        io.ReadCloser
	ContentType string
	Message     string // of a statement that answers no rows; the Body is then empty

	header, trailer *http.Header
}

// Rows returns how many rows the server says that the answer has, once the Body was read to its end; false if
// it does not say, or something on the way has dropped what it said.
func (a *Answer) Rows() (int64, bool) {
	n, err := strconv.ParseInt(a.said("Muster-Rows"), 10, 64)
	return n, err == nil
}

// Elapsed returns how long the server says that it took for the answer; when and whether it says is as for Rows.
func (a *Answer) Elapsed() (time.Duration, bool) {
	ms, err := strconv.ParseFloat(a.said("Muster-Elapsed"), 64)
	return time.Duration(ms * float64(time.Millisecond)), err == nil
}

// said returns what stands before or behind the Body under a name.
func (a *Answer) said(name string) string {
	for _, h := range []*http.Header{a.header, a.trailer} {
		if h != nil && h.Get(name) != "" {
			return h.Get(name)
		}
	}
	return ""
}

// Statement is a statement with what belongs to it.
type Statement struct {
	Base string
	Text string
	// Params are the values of $name and $1, by name without $: text, bool, nil, json.Number and other numbers,
	// []string for a SET.
	Params map[string]any
	// Dialect says whose meaning the text has where Muster and PostgreSQL differ.
	Dialect ast.Dialect
	// WarnOfDifferences is for a person who has chosen no dialect, and can do so with SET muster.dialect. It asks for a warning
	// wherever PostgreSQL would compute another result.
	WarnOfDifferences bool
	// Timezone is the zone in which the answer has its timestamps, such as Europe/Berlin. Empty means UTC.
	Timezone string
}

// path returns the route of the statement with its parameters.
func (s *Statement) path(format string) string {
	query := url.Values{"base": {s.Base}, "format": {format}}
	if s.WarnOfDifferences && s.Dialect == ast.Muster {
		query.Set("interactive", "true")
	} else {
		query.Set("dialect", s.Dialect.String())
	}
	if s.Timezone != "" {
		query.Set("timezone", s.Timezone)
	}
	return "/v1/query?" + query.Encode()
}

// Query carries out a statement without parameters. Format is json, ndjson, csv, arrow, parquet or markdown.
func (c *Client) Query(ctx context.Context, base, statement, format string) (*Answer, error) {
	return c.Ask(ctx, Statement{Base: base, Text: statement}, format)
}

// Ask carries out a statement.
func (c *Client) Ask(ctx context.Context, s Statement, format string) (*Answer, error) {
	path := s.path(format)
	contentType, body := "text/plain; charset=utf-8", []byte(s.Text)
	if len(s.Params) > 0 {
		var err error
		contentType = "application/json"
		if body, err = json.Marshal(map[string]any{"statement": s.Text, "params": withEmptyLists(s.Params)}); err != nil {
			return nil, fmt.Errorf("the parameters cannot be sent: %w", err)
		}
	}
	r := postRequest(path, contentType, body)
	if c.failsOver {
		prepareFailover(r, s)
	}
	attempt, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	resp := attempt.Response
	a := &Answer{
		Body: attempt, ContentType: resp.Header.Get("Content-Type"), Message: resp.Header.Get("Muster-Message"),
		header: &resp.Header, trailer: &resp.Trailer,
	}
	if media, _, _ := mime.ParseMediaType(a.ContentType); a.Message == "" && media != contentTypes[format] {
		defer a.Body.Close()
		return nil, notMuster(resp, a.Body)
	}
	if strings.HasSuffix(a.Message, protocol.SecretInBody) {
		if err := a.readMessage(); err != nil {
			return nil, fmt.Errorf("the statement took effect, but the answer with its secret broke off: %w", err)
		}
	}
	return a, nil
}

// readMessage takes the message from the Body, which can still be read afterwards.
func (a *Answer) readMessage() error {
	defer a.Body.Close()
	body, err := io.ReadAll(io.LimitReader(a.Body, maxErrorBytes))
	var whole struct {
		Message string `json:"message"`
	}
	if err == nil {
		err = json.Unmarshal(body, &whole)
	}
	a.Body, a.Message = io.NopCloser(bytes.NewReader(body)), whole.Message
	return err
}

// contentTypes are those of answers, by format. What has another one does not come from Muster.
var contentTypes = map[string]string{
	"json": "application/json", "ndjson": "application/x-ndjson", "csv": "text/csv", "arrow": "application/vnd.apache.arrow.stream",
	"parquet": "application/vnd.apache.parquet", "markdown": "text/markdown",
}

// notMuster is the error of an answer that Muster does not give.
func notMuster(resp *http.Response, body io.Reader) *ServerError {
	text, _ := io.ReadAll(io.LimitReader(body, 200))
	if bytes.HasPrefix(text, []byte("This port of Muster")) {
		return &ServerError{Status: resp.StatusCode, Message: string(bytes.TrimSpace(text))}
	}
	return &ServerError{
		Status:  resp.StatusCode,
		Message: fmt.Sprintf("what answers at %s is not Muster: %s: %s", resp.Request.URL.Host, resp.Status, bytes.TrimSpace(text)),
		Hint:    "check --url; a Muster server says its address when it starts",
	}
}

// Schema returns the schema of a base.
func (c *Client) Schema(ctx context.Context, base string) (*schema.Schema, error) {
	var sch schema.Schema
	err := c.decode(ctx, getRequest("/v1/bases/"+url.PathEscape(base)+"/schema"), &sch)
	return &sch, err
}

// Fit makes a place for the fields of rows that are to go to a target (contacts, an event type, a type of objects or a
// look-up): names that are missing are made, all in one change, and inferred types widen. It returns the schema after it.
func (c *Client) Fit(ctx context.Context, base, target string, fields []field.Field) (*schema.Schema, error) {
	var sch schema.Schema
	err := c.decode(ctx, loadStep(base, "/schema/fit", map[string]any{"target": target, "fields": fields}), &sch)
	return &sch, err
}

// decode sends a request and decodes the JSON answer, or hands the answer to into if that is a func(io.Reader) error.
func (c *Client) decode(ctx context.Context, r *transport.Request, into any) error {
	answer, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }()
	if read, ok := into.(func(io.Reader) error); ok {
		err = read(answer)
	} else {
		err = json.NewDecoder(answer).Decode(into)
	}
	if err != nil {
		return fmt.Errorf("the answer of %s cannot be read: %w; is it a Muster server of this version?", c.URL(), err)
	}
	return nil
}

// maxErrorBytes bounds how much of an error's answer is read.
const maxErrorBytes = 1 << 20

func serverError(a *transport.Attempt) *ServerError {
	resp := a.Response
	text, _ := io.ReadAll(io.LimitReader(a, maxErrorBytes))
	var answer struct {
		Error *ServerError `json:"error"`
	}
	if err := json.Unmarshal(text, &answer); err != nil || answer.Error == nil {
		return notMuster(resp, bytes.NewReader(text))
	}
	answer.Error.Status = resp.StatusCode
	if resp.StatusCode == http.StatusUnauthorized && resp.Request.Header.Get("Authorization") == "" {
		answer.Error.Rendered, answer.Error.Hint = "", "run muster login with this --url, or give --user NAME or a token in MUSTER_TOKEN"
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil {
		answer.Error.RetryAfter = time.Duration(seconds) * time.Second
	}
	return answer.Error
}

// Load is how far a load of a file has come.
type Load struct {
	Key      string   `json:"key"`
	Producer uint64   `json:"producer"`
	Hashes   []uint64 `json:"hashes"` // of the blocks that were announced
	In       uint64   `json:"in"`     // blocks of these that are in for certain
	Rows     uint64   `json:"rows"`   // rows of the file in these
	Rejected uint64   `json:"rejected"`
	Done     bool     `json:"done"`
	Content  uint64   `json:"content"` // of a load that is done: what its file held; 0 is not known

	Trace []byte `json:"trace"` // of the last Advance that had one
}

// OpenLoad begins a load, or returns how far it has come.
func (c *Client) OpenLoad(ctx context.Context, base, key string, again bool) (*Load, error) {
	var l Load
	return &l, c.decode(ctx, loadStep(base, "/loads", map[string]any{"key": key, "again": again}), &l)
}

// NextRun begins a load anew from its first block, with the trace of seen if it has none, unless it has changed since it was seen.
func (c *Client) NextRun(ctx context.Context, base string, seen *Load) (*Load, error) {
	var l Load
	by := map[string]any{"key": seen.Key, "producer": seen.Producer, "from": len(seen.Hashes), "in": seen.In, "done": seen.Done, "next": 1, "trace": seen.Trace}
	return &l, c.decodePatiently(ctx, loadStep(base, "/loads/advance", by), &l)
}

// Advance is how far a load comes on: blocks that will be sent next, and how much is in by now.
type Advance struct {
	Key      string   `json:"key"`
	Producer uint64   `json:"producer"`
	From     uint64   `json:"from"` // blocks announced before
	Hashes   []uint64 `json:"hashes"`
	In       uint64   `json:"in"`
	Rows     uint64   `json:"rows"`
	Rejected uint64   `json:"rejected"`
	Done     bool     `json:"done"`
	Content  uint64   `json:"content,omitempty"` // with Done: of the whole file
	Trace    []byte   `json:"trace,omitempty"`   // what is to be kept with the load
	Holds    bool     `json:"-"`                 // with Done: its transitions wait for EndLoad
}

// AdvanceLoad records how far a load has come. Blocks are announced before they are sent.
func (c *Client) AdvanceLoad(ctx context.Context, base string, by *Advance) error {
	route := "/loads/advance"
	if by.Holds {
		route += "?holds=true"
	}
	r := loadStep(base, route, by)
	err := c.decodePatiently(ctx, r, &Load{})
	if said, ok := errors.AsType[*ServerError](err); !ok || said.Status != http.StatusConflict || r.Uncertain == nil {
		return err
	}
	// The conflict may be with the first sending, whose answer was lost. The server puts the base's id before a key.
	_, key, _ := strings.Cut(by.Key, "/")
	if now, failed := c.OpenLoad(ctx, base, key, false); failed == nil && by.ledTo(now) {
		return nil
	}
	return err
}

func (a *Advance) ledTo(l *Load) bool {
	if l.Producer != a.Producer || l.In != a.In || l.Done != a.Done {
		return false
	}
	return l.Done || a.From <= uint64(len(l.Hashes)) && slices.Equal(l.Hashes[a.From:], a.Hashes)
}

// loadStep is a request of a load with a body of JSON.
func loadStep(base, path string, in any) *transport.Request {
	body, _ := json.Marshal(in) // texts and integers
	return repeatablePost("/v1/bases/"+url.PathEscape(base)+path, "application/json", body)
}

// Block is one block of a load: an encoded change of contacts, or of events of one type.
type Block struct {
	Target   string // where it goes below the base: contacts, events/TYPE, objects/TYPE or lookups/NAME, escaped
	Producer uint64
	Number   uint64
	Schema   uint64 // version under which the change was made
	Change   []byte
	Silent   bool // no trigger sends the transitions of its load
	Replaces bool // the change may remove events
	// Horizon is what the server has told of merges and erasures when the load began. It may be zero.
	Horizon [schema.Groups]int64
	// KeepOptOuts has the attributes that this option of its COPY names, as a JSON array. It is empty without that option.
	KeepOptOuts string
}

// Written is what a block did.
type Written struct {
	Created    uint64 `json:"created"`
	Updated    uint64 `json:"updated"`
	Events     uint64 `json:"events"`
	Duplicates uint64 `json:"duplicates"`
	Objects    uint64 `json:"objects"`
	Repeated   uint64 `json:"repeated"` // rows that were in by an earlier sending of the block
	Missing    uint64 `json:"missing"`  // rows of contacts that do not exist and were not to be created
	Skipped    uint64 `json:"skipped"`  // rows of contacts that exist and were only to be created
	Outdated   uint64 `json:"outdated"` // rows whose events another write has replaced during the load
	Erased     uint64 `json:"erased"`   // rows of contacts that were erased during the load
	Lifted     uint64 `json:"lifted"`   // contacts whose withdrawn consent the rows have made true again
	// KeptOptOuts counts the cells that the option keep_opt_outs has left out.
	KeptOptOuts uint64 `json:"kept_opt_outs"`
	Rejected    uint64 `json:"rejected"` // rows that only the server could tell not to fit
	Errors      []struct {
		Reason string `json:"reason"`
	} `json:"errors"` // of the first of them
}

// Add adds what another part of the block did.
func (w *Written) Add(by *Written) {
	w.Created += by.Created
	w.Updated += by.Updated
	w.Events += by.Events
	w.Duplicates += by.Duplicates
	w.Objects += by.Objects
	w.Repeated += by.Repeated
	w.Missing += by.Missing
	w.Skipped += by.Skipped
	w.Outdated += by.Outdated
	w.Erased += by.Erased
	w.Lifted += by.Lifted
	w.KeptOptOuts += by.KeptOptOuts
	w.Rejected += by.Rejected
	w.Errors = append(w.Errors, by.Errors...)
}

// busyFor is how long a block is sent again while the server has no room for it, or recovers.
const busyFor = time.Minute

// SendBlock sends a block of a load. It may be sent again.
func (c *Client) SendBlock(ctx context.Context, base string, b Block) (*Written, error) {
	var w Written
	return &w, c.sendChange(ctx, base, b, fmt.Sprintf("block=%d", b.Number), net.Buffers{b.Change}, &w)
}

// SendBlocks sends blocks of a load with one target, in the order of their numbers, and returns what each did. After
// an error some of them may be in; SendBlock tells of each in turn.
func (c *Client) SendBlocks(ctx context.Context, base string, blocks []Block) ([]Written, error) {
	body := make(net.Buffers, 0, 2*len(blocks))
	for i := range blocks {
		head := binary.LittleEndian.AppendUint64(nil, blocks[i].Number)
		head = binary.LittleEndian.AppendUint32(head, uint32(len(blocks[i].Change)))
		body = append(body, head, blocks[i].Change)
	}
	var all []Written
	err := c.sendChange(ctx, base, blocks[len(blocks)-1], "blocks", body, &all)
	if err == nil && len(all) != len(blocks) {
		err = fmt.Errorf("%s answered for %d blocks of %d", c.URL(), len(all), len(blocks))
	}
	return all, err
}

// sendChange sends what belongs to a load, again while the server is busy.
func (c *Client) sendChange(ctx context.Context, base string, b Block, which string, body net.Buffers, into any) error {
	path := fmt.Sprintf("/v1/bases/%s/%s?load=%d&%s&schema=%d", url.PathEscape(base), b.Target, b.Producer, which, b.Schema)
	if b.Silent {
		path += "&triggers=false"
	}
	if b.Replaces {
		path += "&replaces=true"
	}
	if b.KeepOptOuts != "" {
		path += "&keep_opt_outs=" + url.QueryEscape(b.KeepOptOuts)
	}
	if b.Horizon != [schema.Groups]int64{} {
		horizon, _ := json.Marshal(b.Horizon) // numbers
		path += "&horizon=" + url.QueryEscape(string(horizon))
	}
	lent := &pieces{all: body}
	defer lent.release()
	r := repeatablePost(path, "application/vnd.muster.change", nil)
	r.Pieces = lent
	return c.decodePatiently(ctx, r, into)
}

// decodePatiently sends a request again while the server says when to.
func (c *Client) decodePatiently(ctx context.Context, r *transport.Request, into any) error {
	for give := time.Now().Add(busyFor); ; {
		err := c.decode(ctx, r, into)
		var busy *ServerError
		if !errors.As(err, &busy) || busy.RetryAfter == 0 || time.Now().Add(busy.RetryAfter).After(give) {
			return err
		}
		if err := wait.For(ctx, busy.RetryAfter); err != nil {
			return err
		}
	}
}

// Segment is what became of a static segment.
type Segment struct {
	Name     string `json:"segment"`
	Replaced bool   `json:"replaced"`
	Members  int64  `json:"members"`
	Unknown  int64  `json:"unknown"`  // ids of no contact
	Rejected int64  `json:"rejected"` // rows without an id
	Unread   int64  `json:"-"`        // rows that the client could not read and was told to leave out

	FirstUnknown []string `json:"first_unknown"` // a few of what named nobody
	// Withheld says that the caller may not know the number of members, so that Members is 0.
	Withheld bool `json:"members_withheld"`

	DryRun   bool               `json:"dry_run"`  // nothing was changed
	Triggers *protocol.Triggers `json:"triggers"` // that get transitions by it; nil if none does
}

// FillSegment makes a static segment of rows in CSV with a column called id, or as the attribute by which the contacts are
// found. It is made whole or not at all.
func (c *Client) FillSegment(ctx context.Context, base, segment, by string, replace bool, rows io.Reader) (*Segment, error) {
	return c.FillSegmentWith(ctx, base, segment, Filling{By: by, Replace: replace}, rows)
}

// Filling says how rows become a static segment or a list.
type Filling struct {
	Replace    bool
	AllowEmpty bool   // no rows may replace members or values
	By         string // of a segment: the attribute by which the contacts are found; empty: id
	ExactIDs   bool   // of a segment: an id names only the contact that has it as it is written

	Silent bool // no trigger sends the transitions that a replacement causes
	DryRun bool // they are counted, and nothing is changed
}

func (f Filling) query() string {
	q := url.Values{}
	if f.Replace {
		q.Set("replace", "true")
	}
	if f.AllowEmpty {
		q.Set("allow_empty", "true")
	}
	if f.By != "" && f.By != "id" {
		q.Set("by", f.By)
	}
	if f.ExactIDs {
		q.Set("ids", "exact")
	}
	if f.Silent {
		q.Set("triggers", "false")
	}
	if f.DryRun {
		q.Set("dry_run", "true")
	}
	return q.Encode()
}

// FillSegmentWith is FillSegment with all that can be said of it.
func (c *Client) FillSegmentWith(ctx context.Context, base, segment string, how Filling, rows io.Reader) (*Segment, error) {
	var out Segment
	return &out, c.fill(ctx, base, "/segments/"+url.PathEscape(segment), how, rows, &out)
}

// List is what became of a list.
type List struct {
	Name     string `json:"list"`
	Replaced bool   `json:"replaced"`
	Values   int64  `json:"values"`
	Rejected int64  `json:"rejected"` // rows without a value
	Unread   int64  `json:"-"`        // rows that the client could not read and was told to leave out

	DryRun   bool               `json:"dry_run"`  // nothing was changed
	Triggers *protocol.Triggers `json:"triggers"` // that get transitions by it; nil if none does
}

// FillList makes a list of rows in CSV with a column called value. It is made whole or not at all.
func (c *Client) FillList(ctx context.Context, base, list string, replace bool, rows io.Reader) (*List, error) {
	return c.FillListWith(ctx, base, list, Filling{Replace: replace}, rows)
}

// FillListWith is FillList with all that can be said of it.
func (c *Client) FillListWith(ctx context.Context, base, list string, how Filling, rows io.Reader) (*List, error) {
	var out List
	return &out, c.fill(ctx, base, "/lists/"+url.PathEscape(list), how, rows, &out)
}

// fill sends rows in CSV that make something.
func (c *Client) fill(ctx context.Context, base, what string, how Filling, rows io.Reader, out any) error {
	path := "/v1/bases/" + url.PathEscape(base) + what + "?" + how.query()
	return c.decode(ctx, streamedPost(path, "text/csv", rows), out)
}

// Backup has the server write a data folder of this moment into a folder of its machine.
func (c *Client) Backup(ctx context.Context, dir string) error {
	return c.post(ctx, "/v1/backup", map[string]string{"to": dir}, &struct{}{})
}

func (c *Client) post(ctx context.Context, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return c.decode(ctx, postRequest(path, "application/json", body), out)
}
